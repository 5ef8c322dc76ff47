# Warren has built this project twice, as "one" and as "two".
services:
  app:
    build: {context: ., args: [VERSION]}
    stop_grace_period: 0s
    volumes: ["/srv/bin:/bin:ro"]
    deploy: {update_config: {monitor: 0s}, rollback_config: {monitor: 0s}}
