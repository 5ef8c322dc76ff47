# The last commit has made its edition "broken", which failed the rehearsal.
services:
  app:
    image: 127.0.0.1:5000/app:1
    command: [sh, -c, "[ $$EDITION != broken ] && echo $$EDITION >/loaded && exec sleep 1000000"]
    environment: [EDITION=first]
    stop_grace_period: 0s
    healthcheck: {test: [CMD, cat, /loaded], interval: 1m, start_period: 1m, start_interval: 200ms}
    volumes: ["/srv/bin:/bin:ro", "rows:/data"]
    deploy:
      placement: {constraints: [node.id==m1]}
      update_config: {monitor: 0s}
      rollback_config: {monitor: 0s}
volumes:
  rows:
