# The stack of commands.txt. The test machine's kernel has no IPVS, so Swarm needs dnsrr and ports of the host.
x-base: &base
  image: laptop:5000/box:1
  stop_grace_period: 0s
services:
  db:
    <<: *base
    command: [sh, -c, 'echo started; exec sleep 3600']
    environment: {MODE: "${MODE:-first}"}
    secrets: [key]
    configs: [motd]
    deploy:
      endpoint_mode: dnsrr
      labels: {tier: "data,cold"}
      placement: {constraints: [node.labels.db == true]}
      update_config: {monitor: 1s}
  web:
    <<: *base
    image: laptop:5000/site:latest
    deploy: {endpoint_mode: dnsrr, replicas: 2, update_config: {monitor: 1s}, placement: {constraints: [node.labels.db == true]}}
  agent:
    <<: *base
    ports: [{target: 80, published: 8090, mode: host}]
    deploy: {endpoint_mode: dnsrr, mode: global}
  talker:
    <<: *base
    command:
      - sh
      - -c
      - |
        printf 'plain\n\nquote " \\ \t é \377\n'; sleep 0.2; seq 2000 | tr -d '\n'; echo; sleep 0.2; echo failure >&2
        exec sleep 3600
    labels: {team: shop, other: hidden}
    logging:
      driver: gelf
      options: {gelf-address: "udp://laptop:12201", tag: "shop/{{.ImageName}}", labels: "team,com.docker.swarm.service.name"}
    deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.hostname == node2]}}
secrets: {key: {external: true}}
configs: {motd: {external: true}}
