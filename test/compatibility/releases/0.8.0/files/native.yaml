# Every key of a native file. These services are also the state of the fixtures.
name: web
image: web:demo
replicas: 2
entrypoint: [/bin/sh, -c]
command: ["exec httpd -f -p 8000 -h /www"]
env: [GREETING=grüß dich, EMPTY=]
labels: {team: shop, tier: front}
mount: ["type=bind,source=/etc/hosts,target=/host/hosts,readonly"]
tmpfs: ["/scratch:size=4MiB"]
user: www:www
workdir: /www
hostname: storefront
read-only: true
cap-add: [NET_ADMIN]
cap-drop: [MKNOD]
device: ["/dev/null:/dev/sink:rw"]
ulimit: ["nofile=512:1024"]
init: true
allow-new-privileges: true
stop-signal: SIGINT
stop-timeout: 1s
publish: ["8001:8000", "127.0.0.1:5353:53/udp"]
network: bridge
cpus: 0.5
memory: 64MiB
reserve-cpus: 0.1
reserve-memory: 16MiB
pids-limit: 100
constraint: [node.labels.zone==a, node.role==worker]
max-per-node: 3
restart: on-failure
restart-max: 7
restart-delay: 200ms
restart-window: 2h
readiness: {check: "http://:8000/index.html", interval: 20s, timeout: 19s, retries: 4, start-period: 1m,
            start-interval: 200ms}
liveness: {check: "tcp://:8000", interval: 30s, timeout: 29s, retries: 5, start-period: 2m, start-interval: 300ms}
image-healthcheck: false
update: {parallelism: 50%, delay: 100ms, order: stop-first, monitor: 1s, failure-action: rollback,
         max-failure-ratio: 0.25, strategy: rolling}
rollback: {parallelism: 2, delay: 200ms, order: start-first, monitor: 2s, failure-action: continue,
           max-failure-ratio: 0.5}
---
name: agent
image: web:demo
mode: global
network: host
command: [sleep, "1000000"]
label: [role=agent]
stop-timeout: 0s
---
name: canary
image: web:demo
replicas: 2
stop-timeout: 0s
update: {strategy: canary, canary-weight: [10, 50], monitor: 100ms}
---
name: blue-green
image: registry.invalid/shop/api:1
replicas: 0
entrypoint: ""
readiness: "grpc://:9000/shop.Orders"
liveness: "exec:/bin/check --quick"
update: {strategy: blue-green, blue-green-keep: 20m}
---
name: job
image: web:demo
command: [sh, -c, "echo out of luck; exit 3"]
restart: none
---
name: unready
image: web:demo
readiness: {check: "tcp://:1", start-interval: 1m}
pin: true
---
name: waiting
image: web:demo
starts-after: [unready]
---
name: options
image: registry.invalid/shop/api:1
replicas: 0
publish: ["7001:80,mode=mesh", "81"]
network: [edge, private]
network-alias: [api]
endpoint-mode: vip
host: ["legacy:192.0.2.9"]
dns: [192.0.2.53]
dns-search: [example.test]
dns-option: ["ndots:2"]
mount:
  - "type=volume,source=archive,target=/archive,readonly,nocopy,subpath=2025"
  - "type=bind,create,source=/srv/spool,target=/spool,bind-propagation=rslave"
  - "cache-{{.Task.Slot}}:/cache"
tmpfs: ["/work:exec,mode=1770"]
secret: ["api-key,target=key,uid=33,gid=34,mode=0400"]
secret-env: {TOKEN: token}
config: ["motd,target=/etc/motd,uid=1,gid=2,mode=0440"]
tty: true
stdin-open: true
privileged: true
docker-api: true
docker-logs: true
device-cgroup-rule: ["c 189:* rmw"]
sysctl: [net.core.somaxconn=777]
security-opt: [seccomp=unconfined]
group: ["4242"]
pid: host
shm-size: 8MiB
log-max-size: 1MiB
log-max-files: 2
log-driver: journald
log-tag: "shop-{{.Name}}"
pull-policy: missing
platform: linux/amd64
placement-pref: [spread=node.labels.zone]
starts-after-completion: [job]
---
name: round-robin
image: registry.invalid/shop/api:1
replicas: 0
endpoint-mode: dnsrr
ipc: host
---
name: sidecar
image: registry.invalid/shop/api:1
replicas: 0
network: service:round-robin
---
name: published
image: registry.invalid/shop/api:1
replicas: 0
https: ["api.example.com:8000"]
http: ["plain.example.com:8001"]
grpc: true
mount: ["type=bind,source=/srv/disks,target=/disks,readonly,bind-recursive=writable"]
---
name: gpu
image: registry.invalid/shop/api:1
replicas: 0
gpus: device=0,1
device: [vendor.example/card=first]
---
name: yearly
image: web:demo
schedule: "30 4 1 7 *"
time-zone: Europe/Berlin
job-timeout: 10m
---
name: gelf
image: registry.invalid/shop/api:1
replicas: 0
log-driver: gelf
log-address: udp://127.0.0.1:12201
log-label: [team]
