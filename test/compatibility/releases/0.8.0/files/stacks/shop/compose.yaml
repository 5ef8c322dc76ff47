# Deployed on the worker, so ./uploads is a path of that node. ./site is read-only, so it also travels as configs.
x-base: &base
  image: web:demo
  stop_grace_period: 0s
services:
  migrate:
    <<: *base
    command: sh -c "echo migrated >>/data/migrations"
    restart: "no"
    volumes: ["data:/data"]
    networks: [back]
  db:
    <<: *base
    hostname: database
    expose: ["80"]
    volumes: ["data:/data", "/cache"]
    networks: {back: {aliases: [store]}}
  web:
    <<: *base
    depends_on: {migrate: {condition: service_completed_successfully}}
    ports: ["8002:80"]
    volumes: ["./site:/site:ro", "./uploads:/uploads", "archive:/archive:ro"]
    networks: [default, back, edge]
    secrets: [{source: password, uid: "33", gid: "33", mode: 0400}, token]
    configs: [{source: settings, target: /etc/shop.conf}]
    deploy: {update_config: {monitor: 0s}}
networks:
  back: {internal: true}
  edge: {external: true}
volumes:
  data: {labels: {backup: daily}}
  archive: {external: true}
secrets:
  password: {file: password}
  token: {external: true}
configs:
  settings: {content: "currency = EUR"}
