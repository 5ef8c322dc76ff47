# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Each process that Warren leaves running is killed, beside the daemon and without it. It returns, or is a condition.
use fleet probes
fleet_up h1
API=h1
use_programs_per_host
program=$(program_on h1)
install -D "$WARREN" "$program"
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
cat >"$MACHINE/compose.yaml" <<'YAML'
name: shop
x-common: &common {image: "web:demo", stop_grace_period: 0s, restart: always}
services:
  web: {<<: *common, ports: ["8088:80"]}
  terminal: {<<: *common, tty: true}
  proxy: {<<: *common, volumes: ["/var/run/docker.sock:/var/run/docker.sock"]}
YAML
require "the stack runs" api compose -f "$MACHINE/compose.yaml" up -d

pids() { on h1 pgrep -f "$1"; }
kill_all() { local pid && for pid in $(pids "$1"); do on h1 kill -KILL "$pid"; done; }
count_is() { equal "$(pids "$1" | wc -l)" "$2"; }
pid_of() { running "shop_$1" '.[0].status.pid'; }
# writes SERVICE DESCRIPTOR TEXT: as the container's first process does.
writes() { on h1 sh -c "echo $3 >/proc/$(pid_of "$1")/fd/$2"; }
is_logged() { writes "$@" && eventually 10 says "$3" api service logs "shop_$1"; }
conditions_are() { status_holds '[.conditions[]?.kind] == ($kinds | split(" "))' --arg kinds "$1"; }
drivers='[w]arren-log-driver'
containers=$(runs h1)

echo "  -- while the daemon runs"
kill_all '^sleep infinity$'
for turn in first second; do
  kill_all "$drivers"
  for name in web terminal; do check "$name has output after the $turn log driver" is_logged $name 1 "after-$turn"; done
done
check "and an event says so" eventually 10 says 'log driver died and was started again' api events --since 1h
kill_all 'warren names$'
check "the resolver returns" eventually 20 says NOERROR status_of h1 shop_web web
kill_all 'warren relay '
check "the relay returns" eventually 20 on h1 curl -fsS -m 2 'http://[::1]:8088/'
kill_all '^[^ ]*containerd --config'
check "containerd returns" eventually 30 still_run h1 "$containers"
check "the holder of the Docker socket returns" eventually 20 count_is '^sleep infinity$' 1
ends TERM h1
starts h1 start
check "so a restart of the daemon costs no container" eventually 30 still_run h1 "$containers"
check "the next daemon keeps the new log drivers" count_is "$drivers" 3
check "all is well" eventually 30 conditions_are ''

echo "  -- without the daemon"
ends KILL h1
kill_all "$drivers|warren names$|warren relay "
starts h1 start
check "standard output returns" eventually 20 is_logged web 1 out-again
check "standard error returns" is_logged web 2 err-again
check "as itself" equal "$(api service logs shop_web 2>&1 >/dev/null | grep -o '[a-z]*-again' | sort -u)" err-again
check "the resolver returns" eventually 20 says NOERROR status_of h1 shop_web web
check "the relay returns" eventually 20 on h1 curl -fsS -m 2 'http://[::1]:8088/'
check "no container was restarted" still_run h1 "$containers"
check "a terminal's lost output is a condition" eventually 30 conditions_are log-driver-down
check "whose command" refuses 1 'warren service restart shop_terminal' api status
api service restart shop_terminal >/dev/null
check "ends it" eventually 30 conditions_are ''
check "and brings the output back" is_logged terminal 1 restarted

echo "  -- a shim"
has_new_process() {
  equal "$(running shop_web "map(select(.status.pid != $1)) | length")" 1 && finds_nothing on h1 ps -o pid= -p "$1"
}
pid=$(pid_of web)
on h1 kill -KILL "$(on h1 ps -o ppid= -p "$pid" | xargs)"
check "a container whose shim is killed is replaced" eventually 60 has_new_process "$pid"
pid=$(pid_of web)
ends TERM h1
on h1 kill -KILL "$(on h1 ps -o ppid= -p "$pid" | xargs)"
starts h1 start
check "also if neither the daemon nor containerd ran" eventually 60 has_new_process "$pid"
check "and leaves no log driver behind" eventually 20 count_is "$drivers" 3

echo "  -- containerd cannot return"
pid=$(pid_of web)
on h1 mount --bind /bin/false "$(command -v containerd)"
kill_all '^[^ ]*containerd --config'
sleep 2
on h1 kill -KILL "$pid"
check "a container's exit is seen meanwhile" eventually 20 replicas_are h1 shop_web 0/1
on h1 umount "$(command -v containerd)"
check "and it is replaced afterwards" eventually 90 has_new_process "$pid"
check "with its port" eventually 20 on h1 curl -fsS -m 2 'http://[::1]:8088/'

echo "  -- helpers that cannot start"
chmod -x "$program"
kill_all "$drivers|warren names$|warren relay "
check "are conditions" eventually 60 status_holds \
  'any(.conditions[]; .summary == "node h1 cannot start its DNS resolver and its IPv6 relay")
    and ([.conditions[] | select(.kind == "log-driver-down")] | length) == 3'
chmod +x "$program"
check "and the node's ends when they can" eventually 60 status_holds 'all(.conditions[]; .kind != "helper-down")'
