# A project of "compose up". It has no "restart" and no "deploy" key.
services:
  web:
    image: web:demo
    stop_grace_period: 0s
    command: [sh, -c, "httpd -p 80 -h /www; until [ -e /tmp/fail ]; do echo serving; sleep 1; done; exit 1"]
    ports: ["8003:80"]
    volumes: ["steps:/data"]
    labels: {team: board}
    pre_start: [{command: [sh, -c, "echo prepared >>/data/steps"]}]
    logging: {driver: gelf, options: {gelf-address: "udp://127.0.0.1:12201", labels: team, tag: notices}}
volumes:
  steps:
