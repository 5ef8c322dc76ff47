# This stack was deployed with the editions "first" and "second", and is down. Its tag has moved since.
services:
  app:
    image: 127.0.0.1:5000/paused:1
    environment: [EDITION]
    stop_grace_period: 0s
    volumes: ["/srv/bin:/bin:ro", "rows:/data"]
    # It raises the cluster's feature level, and so the format of its snapshots.
    x-warren: {no_copy: [/data]}
    deploy:
      placement: {constraints: [node.id==w2]}
      update_config: {monitor: 0s}
      rollback_config: {monitor: 0s}
volumes:
  rows:
