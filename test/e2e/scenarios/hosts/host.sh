# shellcheck shell=bash
# shellcheck disable=SC2016
# What happens on a real server: a firewall reload, checks that hang, dropped privileges, hostile files, and a shutdown.
machine_boot
require "a cluster begins" start_warren
warren image load "$MACHINE/web.tar" >/dev/null
service() { warren service create "$1" --image web:demo --stop-timeout 1s "${@:2}"; }

echo "  -- a firewall reload"
check "a service with a port" service web --publish 8088:80
answers() { in_machine curl -sf -m 1 http://127.0.0.1:8088/; }
# Well below the 30 s of the periodic check.
for command in "flush ruleset" "flush table ip warren0" "flush chain ip warren0 publish"; do
  in_machine nft "$command"
  check "after nft $command the port answers again" eventually 8 answers
done
own_containerd() { warren doctor -o json | jq -e '.[] | select(.name == "containerd") | .outcome == "ok"'; }
check "doctor finds the node's own containerd" own_containerd

echo "  -- checks that time out"
for script in 'sleep 30 || exit 1' 'sleep 30 | cat; sleep 30'; do
  service idle --detach --readiness "shell:$script" --readiness-timeout 300ms --readiness-start-interval 200ms \
    --entrypoint /bin/busybox -- sleep 1000 >/dev/null
  timed_out() { warren service ps idle -o json | grep -q 'took longer'; }
  check "'$script' times out" eventually 30 timed_out
  sleep 3
  pid=$(warren service ps idle -o json | jq -r '.[0].status.pid')
  check "and leaves no zombie" equal "$(in_machine ps --ppid "$pid" -o stat= | grep -c Z)" 0
  warren service delete idle >/dev/null
done

echo "  -- dropped privileges"
check "a process becomes another user" service drop -- sh -c 'busybox su www -s /bin/sh -c "echo out >/dev/stdout; echo err >/dev/stderr"; sleep 99'
logged() { equal "$(warren service logs drop 2>&1 | grep -cE '(out|err)$')" 2; }
check "and opens /dev/stdout and /dev/stderr" eventually 10 logged
warren service delete drop >/dev/null

echo "  -- files"
{
  echo "x-0: &a0 [x]"
  for n in $(seq 40); do echo "x-$n: &a$n [*a$((n - 1)), *a$((n - 1))]"; done
  echo "*a40 : 1"
} >"$MACHINE/bomb.yaml"
refused() {
  local code=0
  in_machine prlimit --data=$((1 << 30)) "$WARREN" apply -f "$MACHINE/bomb.yaml" 2>"$MACHINE/refused" || code=$?
  equal $code 2 && grep 'bomb.yaml:[0-9]*:[0-9]*: the file is too large' "$MACHINE/refused"
}
check "nested aliases are refused, under a memory cap" refused
# services VERSION: each writes when it gets its stop signal, and when it ends.
services() {
  local name after='[]'
  for name in db api app; do
    cat <<EOF
---
name: $name
image: web:demo
starts-after: $after
restart: on-failure
stop-signal: SIGINT
update: {monitor: 100ms}
env: {VERSION: $1}
mount: /var/lib/warren/stops:/stops
command: [sh, -c, "trap 'echo $name-signalled >>/stops/log; sleep 0.5; echo $name-ended >>/stops/log; exit 0' INT; while :; do sleep 0.1; done"]
EOF
    after=$name
  done >"$MACHINE/services.yaml"
  warren apply -f "$MACHINE/services.yaml" --timeout 90s
}
in_machine mkdir /var/lib/warren/stops
check "three services are applied" services 1
check "an update of all three prints a line for each" equal "$(services 2 2>/dev/null | grep -c '^✓ Service updated')" 3

echo "  -- a shutdown"
running() { equal "$(running_containers | grep -c .)" "$1"; }
check "four containers run" eventually 20 running 4
in_machine rm -f /var/lib/warren/stops/log
# A stand-in for systemd, which says what the file holds.
mkdir -p "$MACHINE/systemd"
printf '#!/bin/sh\ncat %s\n' "$MACHINE/systemd/state" >"$MACHINE/systemd/systemctl"
chmod +x "$MACHINE/systemd/systemctl"
stop_while() {
  echo "$1" >"$MACHINE/systemd/state"
  in_machine kill "$(pids_of warren)"
  eventually 40 is_stopped
}
stop_while running
in_machine mkdir -p /run/systemd/system
PATH=$MACHINE/systemd:$PATH start_warren
stop_while running
check "a restart of the daemon touches no container" in_machine test ! -e /var/lib/warren/stops/log
PATH=$MACHINE/systemd:$PATH start_warren
stop_while stopping
check "a shutdown stops them with their signal, dependants first" equal "$(in_machine cat /var/lib/warren/stops/log | xargs)" \
  "app-signalled app-ended api-signalled api-ended db-signalled db-ended"
machine_power_off
machine_boot
check "the machine boots" start_warren
check "and they are back" eventually 30 running 4
