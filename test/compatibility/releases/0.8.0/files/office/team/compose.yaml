# Both nodes mount one file system at /srv/shared. No constraint ties these services to w2, where they run.
x-base: &base
  image: 127.0.0.1:5000/app:1
  stop_grace_period: 0s
  deploy: {update_config: {monitor: 0s}}
  # It raises the cluster's feature level, and so the format of its snapshots.
  x-warren: {disposable: true}
services:
  short: {<<: *base, volumes: ["/srv/bin:/bin:ro", "/srv/shared/short:/data"]}
  long: {<<: *base, volumes: ["/srv/bin:/bin:ro", {type: bind, source: /srv/shared/long, target: /data}]}
