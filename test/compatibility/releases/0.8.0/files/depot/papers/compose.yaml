# "standby: true" on a volume and on a service, and a path on a shared file system, whose writer needs a lease.
x-base: &base
  image: web:demo
  stop_grace_period: 0s
  deploy: {update_config: {monitor: 0s}}
services:
  letters: {<<: *base, volumes: ["letters:/data"]}
  drafts: {<<: *base, volumes: [/data], x-warren: {standby: true}}
  scans: {<<: *base, volumes: ["/srv/shared/short:/data"], x-warren: {standby: {failover: auto}}}
volumes:
  letters: {x-warren: {standby: true}}
