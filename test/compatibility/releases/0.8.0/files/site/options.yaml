# A stack that runs no task. It stores the fields of the spec that a native file cannot set.
name: options
x-base: &base
  image: registry.invalid/shop/api:1
  scale: 0
services:
  db:
    <<: *base
    healthcheck: {test: [CMD, /bin/check]}
    volumes: ["rows:/rows"]
    x-warren: {backup: {verify: [/bin/check, --rows]}, no_copy: [/rows]}
  app:
    <<: *base
    depends_on: {db: {condition: service_started, restart: true}}
    environment: [VARIABLE_THAT_IS_NOT_SET]
    cpu_shares: 512
    mem_limit: 64m
    memswap_limit: 128m
    oom_score_adj: 100
    healthcheck: {interval: 11s, timeout: 2s, retries: 6, start_period: 7s, start_interval: 3s}
    post_start: [{command: [/bin/warm, up], user: www, working_dir: /www, environment: [A=1], privileged: true}]
    pre_stop: [{command: /bin/drain}]
    networks: {lan: {ipv4_address: 172.28.0.2}}
    secrets: [{source: key, mode: 0400}]
    ports: ["9006:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    x-warren: {docker_logs: true}
  cache:
    <<: *base
    depends_on: {db: {condition: service_started, required: false}}
    pre_start: [{command: [/bin/seed], image: "registry.invalid/shop/seed:1"}]
    volumes: [/cache, {type: volume, source: thumbnails, target: /thumbnails, x-warren: {standby: false}}]
    x-warren: {standby: true}
  disposable:
    <<: *base
    volumes: [/cache]
    x-warren: {disposable: true}
networks:
  lan:
    ipam: {config: [{subnet: 172.28.0.0/24}]}
    driver_opts: {com.docker.network.bridge.host_binding_ipv4: 127.0.0.1}
volumes:
  thumbnails:
  rows:
    x-warren:
      backup: {command: [/bin/dump, --all]}
      standby: {node: w3, every: 30s, failover: auto, max_loss: 10m, max_freeze: 2s, bandwidth: 2MiB}
secrets:
  key: {content: private}
