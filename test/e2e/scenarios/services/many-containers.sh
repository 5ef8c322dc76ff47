# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# time limit: 2400
# One node runs many containers, half of them with a command as their health check. Its daemon has the kernel's default
# limit of open files.
override program_on
use fleet probes
fleet_up h1
API=h1
count=${container_count:-150}
half=$((count / 2))
# For anything that is done to all containers.
seconds=$((count * 4))
program_on() { echo prlimit --nofile=1024:4096 "$WARREN"; }

cat >"$MACHINE/compose.yaml" <<END
x-base: &base
  image: web:demo
  command: [sh, -c, 'hostname; trap "echo >/stops/\$\$(hostname); exit" TERM; httpd -f -p 80 -h /www & wait']
  volumes: ["$MACHINE/stops:/stops"]
  restart: always
  scale: $half
services:
  plain: *base
  checked:
    <<: *base
    healthcheck: {test: wget -qO- 127.0.0.1, start_period: 10m}
END
mkdir "$MACHINE/stops"
compose() { api compose -f "$MACHINE/compose.yaml" -p many "$@" </dev/null; }

# Each container answers with its own name.
all_answer() {
  local urls
  urls=$(for name in plain checked; do running "many_$name" '.[] | "http://\(.status.address)/cgi-bin/whoami"'; done)
  # shellcheck disable=SC2086 # words
  equal "$(on h1 curl -fsS --noproxy '*' -m 20 $urls | sort -u | wc -l)" "$count"
}
# The node still does each kind of work.
is_usable() {
  prints many_checked 'echo entered' entered && service extra && api service delete extra && api status
}
# has_usage_of_each SERVICE
has_usage_of_each() { equal "$(api stats "$1" -o json | jq 'map(select(.memoryBytes)) | length')" "$half"; }
logs_all() { equal "$(compose logs --no-log-prefix | sort -u | wc -l)" "$count"; }
containerd_pid() { on h1 pgrep -x containerd; }
has_new_containerd() { [ "$(containerd_pid)" != "$1" ] && runs_containers h1 "$count"; }
leaves_nothing() {
  equal "$(c h1 containers list -q; on h1 ls /run/netns; on h1 ip -o link show type veth | grep wrn)" ''
}

require "a cluster begins" with_systemd_stub starts h1 cluster init --node-id h1
require "with an image" load_image h1
check "$count containers start" compose up -d --wait --wait-timeout "$seconds"
check "each answers" all_answer
check "the node enters, starts and removes containers" is_usable
for name in plain checked; do check "stats has each container of $name" has_usage_of_each many_$name; done
check "and so have the logs" logs_all
before=$(runs h1)
check "doctor finds no limit of open files near" lacks 'open files' doctor_check h1 'kernel limits' .detail

check "the daemon stops" ends TERM h1
check "and starts" with_systemd_stub starts h1 start
check "it is usable" eventually "$seconds" is_usable
check "and has touched no container" still_run h1 "$before"

killed=$(containerd_pid)
on h1 kill -KILL "$killed"
check "a killed containerd returns" eventually "$seconds" has_new_containerd "$killed"
check "the node is usable" eventually "$seconds" is_usable
check "and has touched no container" still_run h1 "$before"
on h1 kill -KILL "$(tail -n 1 <<<"$before" | cut -d ' ' -f 2)"
check "the end of a container is still noticed" eventually 120 all_answer

begin_shutdown h1
check "the machine shuts down" eventually "$seconds" is_off h1
check "each container got its stop signal" equal "$(find "$MACHINE/stops" -type f | wc -l)" "$count"
fleet_power_off h1
fleet_boot h1
check "it boots" starts h1 start
check "each container answers again" eventually "$seconds" all_answer
check "the node is usable" eventually "$seconds" is_usable

check "all are removed" compose down
check "and leave nothing" eventually "$seconds" leaves_nothing
