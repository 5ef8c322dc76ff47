include:
  - {path: [parts/one.yaml, parts/one.override.yaml], project_directory: parts, env_file: parts/one.env}
services:
  a:
    extends: {file: parts/base.yaml, service: base}
    cap_add: [SYS_TIME]
    environment: [B=own]
    ulimits: {nofile: 2048}
  b:
    extends: a
    devices: ["/dev/zero:/dev/x"]
    dns: 192.0.2.2
    deploy: {placement: {constraints: [node.labels.disk==ssd]}}
  c:
    extends: {file: parts/base.yaml, service: base}
    cap_add: !override [CHOWN]
    environment: !reset {}
