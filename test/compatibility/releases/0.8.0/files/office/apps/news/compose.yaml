# This stack runs the last commit. It reads its configuration once, at its start.
services:
  app:
    image: 127.0.0.1:5000/app:1
    command: [sh, -c, "cat /settings >/loaded; exec sleep 1000000"]
    environment: ["WORD=${WORD}"]
    stop_grace_period: 0s
    healthcheck: {test: [CMD, cat, /loaded], interval: 1m, start_period: 1m, start_interval: 200ms}
    volumes: ["/srv/bin:/bin:ro", "./settings:/settings:ro", "./data:/data"]
    deploy: {update_config: {monitor: 0s}, rollback_config: {monitor: 0s}}
