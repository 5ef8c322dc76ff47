# The supported keys of a Compose file except build and include, in their short and long forms.
# Those that only a stack reads are in site/options.yaml and server/feed/compose.yaml.
version: "3.9"
name: shop
x-common: &common
  image: registry.invalid/shop/app:${TAG:-1}
services:
  short:
    <<: *common
    x-note: ignored
    command: serve --title "a b"
    entrypoint: /bin/app
    environment: [A=1]
    env_file: compose.env
    ports: ["9001:80", "127.0.0.1:9002-9003:81-82/udp"]
    volumes: ["/srv/data:/data:ro"]
    tmpfs: /tmp:size=1m
    labels: [team=shop]
    stop_grace_period: 1m30s
    stop_signal: SIGUSR1
    user: "1000:1000"
    working_dir: /data
    hostname: short-host
    read_only: true
    init: true
    cap_add: [NET_ADMIN]
    cap_drop: [ALL]
    devices: ["/dev/null:/dev/sink:r"]
    ulimits: {nproc: 64}
    security_opt: ["no-new-privileges:false"]
    network_mode: bridge
    restart: on-failure:3
    scale: 2
    cpus: 1.5
    mem_limit: 128m
    mem_reservation: 64m
    pids_limit: 50
    depends_on: [long]
    healthcheck: {test: test -f /tmp/up}
  long:
    <<: *common
    command: [serve, --quiet]
    entrypoint: [/bin/app, -v]
    environment: {B: "2"}
    env_file:
      - {path: compose.env, required: true}
      - {path: absent.env, required: false}
    ports:
      - {target: 80, published: 9004, host_ip: 127.0.0.1, protocol: udp, mode: host}
    volumes:
      - {type: bind, source: /srv/data, target: /data, read_only: true}
      - {type: tmpfs, target: /cache, tmpfs: {size: 2m}}
    labels: {team: shop}
    ulimits:
      nofile: {soft: 256, hard: 512}
    depends_on:
      host: {condition: service_healthy, required: true, restart: false}
    healthcheck: {test: [CMD, /bin/check], interval: 11s, timeout: 2s, retries: 6, start_period: 7s, start_interval: 3s}
    deploy:
      mode: replicated
      replicas: 3
      labels: {tier: back}
      update_config: {parallelism: 2, delay: 3s, failure_action: rollback, monitor: 9s, max_failure_ratio: 0.1,
                      order: stop-first}
      rollback_config: {parallelism: 3, delay: 4s, failure_action: continue, monitor: 8s, max_failure_ratio: 0.2,
                        order: start-first}
      resources:
        limits: {cpus: "2", memory: 256M, pids: 70}
        reservations: {cpus: "0.25", memory: 32M}
      placement: {constraints: [node.labels.zone == a], max_replicas_per_node: 2}
      restart_policy: {condition: on-failure, delay: 5s, max_attempts: 4, window: 2m}
  host:
    <<: *common
    network_mode: host
    healthcheck: {disable: true}
    deploy: {mode: global}
  options:
    extends: {service: base}
    container_name: api
    hostname: "api-{{.Task.Slot}}"
    domainname: example.test
    links: ["long:backend"]
    extra_hosts: ["legacy:192.0.2.9"]
    dns: 192.0.2.53
    dns_search: example.test
    dns_opt: ["ndots:2"]
    group_add: [4242]
    tty: true
    stdin_open: true
    privileged: true
    sysctls: {net.core.somaxconn: 777}
    device_cgroup_rules: ["c 189:* rmw"]
    shm_size: 8m
    cpu_quota: 50000
    cpu_period: 100000
    label_file: compose.env
    platform: linux/amd64
    pull_policy: missing
    pid: host
    security_opt: [seccomp=unconfined, systempaths=unconfined, apparmor=unconfined]
    logging: {driver: journald, options: {max-size: 1m, max-file: "2", tag: "shop-{{.Name}}"}}
    expose: ["8000"]
    ports: [{target: 80, published: 9005, mode: ingress}]
    networks: {back: {aliases: [orders]}, edge: {gw_priority: 1}}
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock
      - /anonymous
      - {type: volume, source: files, target: /files, volume: {nocopy: true, subpath: public}}
      - {type: bind, source: /srv/spool, target: /spool, bind: {propagation: rslave, create_host_path: true}}
      - {type: tmpfs, target: /work, tmpfs: {mode: 01770}}
    secrets: [token, {source: key, target: api.key, uid: "33", gid: "34", mode: 0400}]
    configs: [{source: motd, target: /etc/motd, uid: "1", gid: "2", mode: 0440}]
    depends_on:
      base: {condition: service_completed_successfully}
      short: {condition: service_started, restart: true}
    deploy:
      placement: {preferences: [spread: node.labels.zone]}
  base:
    <<: *common
    restart: "no"
  sidecar:
    <<: *common
    network_mode: service:round-robin
  round-robin:
    <<: *common
    ipc: host
    deploy: {endpoint_mode: dnsrr}
  isolated:
    <<: *common
    network_mode: none
  hooks:
    <<: *common
    pre_start:
      - {command: [/bin/migrate, up], user: www, working_dir: /www, environment: [A=1], privileged: true}
      - {command: /bin/seed, image: "registry.invalid/shop/seed:1"}
    post_start: [{command: [/bin/warm, up], user: www, working_dir: /www, environment: [A=1], privileged: true}]
    pre_stop: [{command: /bin/drain}]
    healthcheck: {interval: 11s, timeout: 2s, retries: 6, start_period: 7s, start_interval: 3s}
  extension:
    <<: *common
    volumes:
      - {type: volume, source: rows, target: /rows, x-warren: {standby: true, backup: {command: dump --all}}}
      - {type: bind, source: /srv/photos, target: /photos, x-warren: {backup: {live: true, verify: ls /photos}}}
      - {type: bind, source: /srv/disks, target: /disks, read_only: true, bind: {recursive: readonly}}
    x-warren:
      backup: false
      no_copy: [/photos]
      https: [example.com, "www.example.com:8000"]
      http: "status.example.com:8001"
      grpc: true
      readiness: "http://:8000/ready"
      readiness_interval: 20s
      readiness_timeout: 19s
      readiness_retries: 4
      readiness_start_period: 1m
      readiness_start_interval: 200ms
      liveness: "tcp://:8000"
      liveness_interval: 30s
      liveness_timeout: 29s
      liveness_retries: 5
      liveness_start_period: 2m
      liveness_start_interval: 300ms
  defaults:
    <<: *common
    environment: [PGDATA=/log]
    volumes: [/cache, {type: volume, source: log, target: /log, x-warren: {standby: {wal: true, every: 5m}}}]
    depends_on: {short: {condition: service_started, required: false}}
    logging: {driver: gelf, options: {gelf-address: "udp://127.0.0.1:12201", labels: team, tag: shop}}
    x-warren: {standby: true}
  disposable:
    <<: *common
    volumes: [/cache]
    x-warren: {disposable: true}
  nightly:
    <<: *common
    x-warren: {schedule: "0 3 * * *", time_zone: Europe/Berlin, job_timeout: 10m}
  all-gpus:
    <<: *common
    gpus: all
    volumes_from: ["short:ro"]
  some-gpus:
    <<: *common
    gpus: [{driver: nvidia, count: 2}]
    devices: [vendor.example/card=first]
  reserved-gpus:
    <<: *common
    deploy:
      resources:
        reservations:
          devices:
            - {driver: nvidia, device_ids: ["1"], capabilities: [gpu]}
            - {driver: cdi, device_ids: [vendor.example/card=second], capabilities: [gpu]}
  nvidia-runtime:
    <<: *common
    runtime: nvidia
    environment: [NVIDIA_VISIBLE_DEVICES=1]
  amd-gpus:
    <<: *common
    deploy: {resources: {reservations: {devices: [{driver: amd, count: 1, capabilities: [gpu]}]}}}
  debug:
    <<: *common
    profiles: [debug]
networks:
  back: {internal: true, labels: {team: shop}}
  edge: {external: true}
volumes:
  log:
  rows:
  files: {name: public-files, driver: local, driver_opts: {type: nfs, device: ":/files", o: addr=192.0.2.7}}
secrets:
  token: {external: true}
  key: {external: true, name: api-key}
configs:
  motd: {external: true}
