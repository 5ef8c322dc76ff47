# The stack as the backup has it, with all data on w2.
name: shop
x-base: &base
  image: web:demo
  stop_grace_period: 0s
  deploy: {update_config: {monitor: 0s}}
services:
  steady: {<<: *base, volumes: ["steady:/data"]}
  chosen: {<<: *base, volumes: ["chosen:/data"]}
  moved: {<<: *base, volumes: ["moved:/data"]}
  path: {<<: *base, volumes: ["/srv/path:/data"]}
volumes:
  steady:
  chosen:
  moved:
