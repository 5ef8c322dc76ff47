services:
  base:
    image: box:1
    cap_add: [NET_ADMIN]
    devices: ["/dev/null:/dev/x"]
    dns: [192.0.2.1]
    environment: {A: base, B: base}
    ulimits: {nofile: {soft: 512, hard: 1024}, nproc: 100}
    deploy: {placement: {constraints: [node.labels.zone==a]}}
