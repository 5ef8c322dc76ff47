# shellcheck shell=bash disable=SC2016,SC2154
# A container fills the node's disk and keeps writing. Looking, stopping and deleting work, and Warren's advice ends it.
# A second disk with a path of a service is full too, and has its own condition.
use full-disk
fleet_up h1
require "a small disk" make_disk h1 150M mkfs.ext4
require "a second disk" on h1 sh -c 'mount -t tmpfs -o size=2m media /mnt && head -c 2M /dev/zero >/mnt/film'
require "a receiver listens" start_receiver h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "with an image" load_image h1
check "and an alert" api alert add json http://h1:8000/json/ --after 0s
write_app "$fills_blocks"
mkdir "$FLEET/site"
cat >"$FLEET/site/compose.yaml" <<END
services:
  web:
    image: web:demo
    stop_grace_period: 0s
    ports: ["8081:80"]
    volumes: [data:/data, /mnt:/media]
    healthcheck: {test: wget -qO- 127.0.0.1, interval: 2s, retries: 1}
volumes: {data: {}}
END
check "a site" project site up -d --wait
check "with data" project site exec -T web busybox dd if=/dev/zero of=/data/blob bs=1M count=3
check "and a deleted file that it holds open" project site exec -d web \
  sh -c 'exec 3>/tmp/log; busybox dd if=/dev/zero bs=1M count=1 >&3; busybox rm /tmp/log; sleep 600'
check "which df finds" eventually 20 says 'site_web.1 (deleted, but open)' api df
check "and a container that will leak" project app up -d
has_reserve() {
  on h1 test "$(on h1 stat -c %b /var/lib/warren/containerd/root/io.containerd.metadata.v1.bolt/meta.db)" -gt 4000
}
check "the node has its reserves" eventually 30 has_reserve
before=$(runs h1)

check "the container starts to write" start_filling
check "the disk fills" eventually 60 is_full h1
check "status names the container" eventually 60 blames "the files of container app_leak.1"
check "so does the alert" eventually 60 received json 'any(tostring | test("full disk; largest: [a-z ]* app_leak.1"))'
check "status names the second disk" status_holds \
  "[$disk_condition | .summary] | index(\"node h1 has a full disk: /mnt, written by site_web\")"
check "so does df" holds '.[0].disks | any(.directory == "/mnt" and .services == ["site_web"])' < <(api df -o json)
require "that disk gets room" on h1 rm /mnt/film
measured() { api df -o json | jq -r ".[0].items | map(select(.kind == \"DISK_ITEM_KIND_$1\"))[0] | $2"; }
check "df has it first" equal "$(measured CONTAINER '[.name, (.bytes | tonumber) > 50e6] | join(" ")')" 'app_leak.1 true'
check "and the volume" equal "$(measured VOLUME '[.name, ((.bytes | tonumber) / 1048576 | floor)] | join(" ")')" 'site_data 3'
size=$(api df | awk '$1 == "app_leak.1" { print $2; exit }')
check "docker ps has the same size" says "app-leak-1 $size" api docker ps -s --format '{{.Names}} {{.Size}}'
check "and docker system df has the volume" says 'Local Volumes 3MiB' api docker system df --format '{{.Type}} {{.Size}}'
check "logs work" says 'leak has started' project app logs
check "and exec" says debug.log project app exec -T leak ls /tmp
check "a new service is refused with the reason" refuses 1 'the disk of h1 is full' service extra
check "and so is a restart, which could not start again" refuses 1 'is full' project site restart
check "the daemon stops" ends TERM h1
check "and starts" starts h1 start
check "no container was touched" eventually 30 still_run h1 "$before"
check "the site answers" on h1 curl -fsS http://127.0.0.1:8081/
check "a project is stopped" project site stop
check "and deleted" project site down
check "and its volume" api volume delete site_data --now
check "the container takes that space too" eventually 60 is_full h1

check "status still names it" eventually 60 blames "the files of container app_leak.1"
check "its advice works" follow_advice
check "the cluster is healthy" eventually 60 shows h1 ""
check "and takes changes" project site up -d --wait
