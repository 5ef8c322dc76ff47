# `stack update` has taken the image "two", and `stack rollback --with-data` has returned to "one".
services:
  app:
    image: 127.0.0.1:5000/books:1
    stop_grace_period: 0s
    healthcheck: {test: [CMD, cat, /version], interval: 1m, start_period: 1m, start_interval: 200ms}
    volumes: ["/srv/bin:/bin:ro", "rows:/data", "./files:/files", "/cache"]
    deploy: {update_config: {monitor: 0s}, rollback_config: {monitor: 0s}}
volumes:
  rows:
