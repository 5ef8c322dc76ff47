#!/usr/bin/env bash
# everyday.sh WARREN [FEW [MANY]]: the time and the whole host's CPU of everyday Compose commands on one project, of an
# idle minute and of a boot, and the daemon's memory. One server has FEW (4) and then MANY (40) projects, first on
# Docker and then on Warren. A command's figure is the median of TRIALS (5). SIDES=warren leaves Docker out, and
# IDLE_SECONDS (60) shortens the idle minute. Needs root, and what test/comparison needs.
set -euo pipefail
BENCHMARKS=$(cd "$(dirname "$0")" && pwd)
E2E=$(realpath "$BENCHMARKS/../test/e2e")
WARREN=$(readlink -f "${1:?usage: everyday.sh WARREN [FEW [MANY]]}")
few=${2:-4} many=${3:-40} idle_seconds=${IDLE_SECONDS:-60}
[[ $few =~ ^[1-9][0-9]*$ && $many =~ ^[1-9][0-9]*$ && $few -lt $many ]] ||
  { echo "error: FEW and MANY must be numbers of projects, and FEW the smaller one" >&2 && exit 2; }
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
override eventually
use programs comparison-host
# shellcheck source=Benchmarks/compare.sh
source "$BENCHMARKS/compare.sh"
trap 'machine_power_off; [ -z "${CGROUP:-}" ] || machine_remove_cgroups; rm -rf "$MACHINE"' EXIT
trap 'exit 130' INT TERM

quietly() { "$@" >"$MACHINE/out" 2>&1 </dev/null || { cat "$MACHINE/out" >&2 && return 1; }; }

# counted COMMAND...: what it starts on the host belongs to the host's cgroup. With cgroup v2 that is always so.
counted() (
  cgroup_is_v2 || echo "$BASHPID" >"/sys/fs/cgroup/cpuacct/$CGROUP/cgroup.procs"
  "$@"
)
cpu_ms() {
  if cgroup_is_v2; then
    awk '$1 == "usage_usec" { printf "%d\n", $2 / 1e3 }' "/sys/fs/cgroup/$CGROUP/cpu.stat"
  else
    echo $(($(<"/sys/fs/cgroup/cpuacct/$CGROUP/cpuacct.usage") / 1000000))
  fi
}
# record UNIT WHAT VALUE
record() { printf '%s\t%s\t%s\t%s\t%s\n' "$1" "$2" "$side" "$projects" "$3" >>"$MACHINE/figures"; }

# measure WHAT COMMAND...: the CPU includes a second after the command, since a daemon may finish its work later. It
# excludes what the idle host uses in the same time.
measure() {
  local cpu began
  cpu=$(cpu_ms) began=$(now_ms)
  quietly counted "${@:2}"
  record "ms" "$1" $(($(now_ms) - began))
  sleep 1
  record "ms of CPU" "$1" $(($(cpu_ms) - cpu - idle_cpu * ($(now_ms) - began) / 60000))
}

# compose NUMBER ARGUMENT...
compose() {
  local program=(docker-compose)
  [ "$side" = docker ] || program=("$WARREN" compose)
  on_host env -C "$MACHINE/$side/p$1" "${program[@]}" "${@:2}"
}
up_unmonitored() { if [ "$side" = docker ]; then compose "$1" up -d; else compose "$1" up -d --no-monitor; fi; }
set_version() { echo "VERSION=$2" >"$MACHINE/$side/p$1/.env"; }
# write_project NUMBER [unchecked]
write_project() {
  local check='{test: [CMD, wget, -qO-, "http://127.0.0.1/"], interval: 30s}'
  [ -z "${2:-}" ] || check='{disable: true}'
  mkdir -p "$MACHINE/$side/p$1/site"
  echo hello >"$MACHINE/$side/p$1/site/index.html"
  set_version "$1" 0
  cat >"$MACHINE/$side/p$1/compose.yaml" <<END
services:
  web:
    image: box:1
    restart: unless-stopped
    ports: ["$((8100 + $1)):80"]
    volumes: ["./site:/www"]
    environment: [VERSION]
  db:
    image: box:1
    restart: unless-stopped
    volumes: ["db:/data"]
    healthcheck: $check
  cache:
    image: box:1
    restart: unless-stopped
    volumes: ["cache:/data"]
volumes: {db: {}, cache: {}}
END
}
# Neither check joins the host's cgroup, so their own CPU is not counted.
all_answer() {
  local host=(nsenter --target "$MACHINE_PID")
  equal "$("${host[@]}" --pid --mount pgrep --count -x httpd)" $((3 * projects)) &&
    "${host[@]}" --net curl --noproxy '*' --fail-early -fsS -m 2 "http://192.0.2.1:[8101-$((8100 + projects))]/"
}

# deploy_all [unchecked]: and waits until the host is at rest.
deploy_all() {
  local number
  for number in $(seq "$projects"); do
    write_project "$number" "$@"
    quietly up_unmonitored "$number"
  done
  eventually 60 all_answer
  sleep 10
}

# idle_rate SECONDS: in ms of CPU a minute.
idle_rate() {
  local cpu
  cpu=$(cpu_ms)
  sleep "$1"
  echo $((($(cpu_ms) - cpu) * 60 / $1))
}

# memory_of PGREP_ARGUMENT...: in MiB.
memory_of() {
  local files
  mapfile -t files < <(in_machine pgrep "$@" | sed 's|.*|/proc/&/smaps_rollup|')
  in_machine cat "${files[@]}" | awk '$1 == "Pss:" { kib += $2 } END { print int(kib / 1024) }'
}
# containerd and its shims are alike on both sides, and are left out.
measure_memory() {
  record "MiB (PSS)" "all processes" "$(memory_of -x "${side}d?|docker-proxy")"
  record "MiB (PSS)" "the daemon alone" "$(memory_of --oldest -x "${side}d?")"
}

# measure_commands NUMBER: of a new project, beside the others.
measure_commands() {
  write_project "$1"
  measure "a new project" compose "$1" up -d
  measure "up, no change" compose "$1" up -d
  set_version "$1" 1
  measure "up, one changed variable" compose "$1" up -d
  set_version "$1" 2
  measure "the same with --no-monitor" up_unmonitored "$1"
  # Let that update end, so that its work is not counted for the next command.
  quietly compose "$1" up -d
  measure restart compose "$1" restart
  measure ps compose "$1" ps
  measure logs compose "$1" logs
  measure exec compose "$1" exec -T web true
  measure run compose "$1" run --rm -T web true
  measure down compose "$1" down
}

# Starts the side's daemons. The helper's waits are replaced, because their polls would be counted as the boot's CPU.
launch() (
  # shellcheck disable=SC2016,SC2317 # for the inner shell; the helper calls it
  eventually() {
    local socket=/proc/$MACHINE_PID/root/run/containerd/containerd.sock
    [ "$side" = warren ] || timeout 60 sh -c 'until [ -S "$0" ]; do sleep 0.1; done' "$socket"
  }
  counted "${side}_start"
)
measure_boot() {
  local cpu began
  machine_power_off
  machine_boot
  start_surroundings
  cpu=$(cpu_ms) began=$(now_ms)
  launch
  eventually 600 all_answer
  record "ms" "a boot, until all answer" $(($(now_ms) - began))
  record "ms of CPU" "a boot, until all answer" $(($(cpu_ms) - cpu))
}

# figure UNIT WHAT SIDE PROJECTS: the median, or nothing if that side was left out.
figure() { awk -F '\t' -v key="$*" '$1 " " $2 " " $3 " " $4 == key { print $5 }' "$MACHINE/figures" | median; }
# table UNIT: prints it as Markdown.
table() {
  local what
  awk -F '\t' -v unit="$1" '$1 == unit && !seen[$2]++ { print $2 }' "$MACHINE/figures" | while read -r what; do
    printf '%s\t' "$what" "$(figure "$1" "$what" warren "$few")" "$(figure "$1" "$what" warren "$many")" \
      "$(figure "$1" "$what" docker "$few")" "$(figure "$1" "$what" docker "$many")"
    echo
  done | awk -F '\t' -v unit="$1" -v few="$few" -v many="$many" '
    function ratio(a, b) { return a > 0 && b > 0 ? sprintf("%.2f", a / b) : "" }
    BEGIN {
      printf "\n| %s | Warren, %d projects | Warren, %d | Docker, %d | Docker, %d |", unit, few, many, few, many
      printf " Warren, %d against %d | × Docker, %d |\n|---|---|---|---|---|---|---|\n", many, few, many
    }
    { printf "| %s | %s | %s | %s | %s | %s | %s |\n", $1, $2, $3, $4, $5, ratio($3, $2), ratio($3, $5) }
    ratio($3, $5) != "" { logs += log($3 / $5); rows++ }
    END { if (unit ~ /^ms/ && rows > 1) printf "| geometric mean | | | | | | %.2f |\n", exp(logs / rows) }'
}

# Docker's default address pools have room for only 31 networks.
prepare_docker() {
  local settings
  unpack_docker
  settings=$(jq '."default-address-pools" = [{base: "172.16.0.0/12", size: 24}]' "$MACHINE/docker.json")
  echo "$settings" >"$MACHINE/docker.json"
}

for side in ${SIDES:-docker warren}; do
  [ "$side" = warren ] || prepare_docker
  machine_boot
  start_surroundings
  counted "${side}_start"
  load_images "$side"
  trial_project=$many
  for projects in "$few" "$many"; do
    echo "$side, $projects projects" >&2
    # One health check costs as much CPU as a short command, so the other projects have none during the trials.
    deploy_all unchecked
    # The shims collect their garbage every 30 s, so a shorter sample would misjudge the rate.
    idle_cpu=$(idle_rate 30)
    for _ in $(seq "$TRIALS"); do measure_commands $((++trial_project)); done
    deploy_all
    record "ms of CPU" "an idle minute" "$(idle_rate "$idle_seconds")"
    measure_memory
    measure_boot
  done
  machine_power_off
done
for unit in "ms of CPU" ms "MiB (PSS)"; do table "$unit"; done
