# The first backup of `photos` has lost a file, and the newest backup of `inbox` is empty.
services:
  app:
    image: 127.0.0.1:5000/gallery:1
    stop_grace_period: 0s
    gpus: all
    volumes: ["/srv/bin:/bin:ro", "photos:/photos", "inbox:/inbox"]
    deploy: {update_config: {monitor: 0s}}
volumes:
  photos:
  inbox:
