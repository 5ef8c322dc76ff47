# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release, and fleet.sh sets log
# What record.sh and run.sh must do in the same way: the clock, the worker's containerd and the recorded views.
# Host h1 is manager m1, and host h2 is worker w2.

# is_at_least VERSION: the release is that one or a later one.
is_at_least() { printf '%s\n' "$1" "${release##*/}" | sort -CV; }

# set_clock SECONDS: sets the clock of `warren_on` and of daemons to this Unix time. It runs on from there.
set_clock() {
  [ -e "$MACHINE/clock-shift.so" ] || clang -shared -fPIC -O2 -Wall -Wextra -Werror -o "$MACHINE/clock-shift.so" \
    "$E2E/clock-shift.c" "$COMPATIBILITY/dashboard-clock.c"
  clock_shift=$(($1 - $(date +%s)))
}
# Replaces the function of fleet.sh.
program_on() { echo env "LD_PRELOAD=$MACHINE/clock-shift.so" "CLOCK_SHIFT_SECONDS=$clock_shift" "$WARREN"; }
# shellcheck disable=SC2046 # words
warren_on() { on "$1" $(program_on "$1") "${@:2}"; }
m1() { warren_on h1 "$@"; }

# start_containerd HOST: a worker uses the system's containerd, so the image can be imported before its tasks start.
start_containerd() { start_bare_containerd "$1" && import_web_image "$1"; }

# start_bare_containerd HOST: the same without the image.
start_bare_containerd() {
  # containerd keeps the real time, so the worker's leases have already expired. Keep garbage collection away.
  cat >"$MACHINE/containerd.toml" <<'TOML'
version = 2
disabled_plugins = [
  "io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime",
  "io.containerd.internal.v1.opt",
]
[plugins."io.containerd.gc.v1.scheduler"]
deletion_threshold = 1000000
mutation_threshold = 1000000
TOML
  on "$1" setsid containerd --config "$MACHINE/containerd.toml" </dev/null >>"$log/containerd.out" 2>&1 &
  disown
  eventually 30 on "$1" test -S /run/containerd/containerd.sock
}
# Replaces the function of fleet.sh, which addresses a containerd that Warren started.
c() { on "$1" ctr --namespace warren "${@:2}"; }

data_directory() { (fleet_use "$1" && echo "$MACHINE/disk/warren"); }

# The view_* functions print JSON. record.sh stores it in expected/, and run.sh compares it.

view_services() { warren_on "$1" service list -o json | jq 'INDEX(.spec.name)'; }
view_tasks() { warren_on "$1" task list --all -o json | jq 'INDEX(.id)'; }
view_worker() { warren_on "$1" node inspect w2 -o json; }

# Lists omit the revisions.
view_revisions() {
  local name
  for name in web canary; do warren_on "$1" service inspect "$name" -o json; done | jq -s 'INDEX(.spec.name)'
}

# A manager describes its machine and its version again at each start.
view_manager() {
  warren_on "$1" node inspect m1 -o json |
    jq 'del(.meta.version, .meta.updatedAt)
      | .description |= del(.architecture, .kernel, .warrenVersion, .bootId, .startedAt)'
}
view_cluster() { warren_on "$1" cluster info -o json | jq 'del(.commitIndex, .version)'; }
view_contexts() { warren_on "$1" context list -o json; }

# view_conditions HOST KINDS: the conditions whose kind matches that pattern, without their texts.
# `status` exits with 1 while there is a condition.
view_conditions() {
  { warren_on "$1" status -o json || [ $? = 1 ]; } |
    jq --arg kinds "^($2)$" '[.conditions[]? | select(.kind | test($kinds)) | {kind, severity, subject}] | sort'
}

# view_file HOST FILE: the specs that `apply` reads from the file.
view_file() { warren_on "$1" apply -f "$2" --dry-run -o json | jq 'map(.spec) | INDEX(.name)'; }

# The tasks that have a running container on the worker.
view_containers() {
  local container
  for container in $(runs h2 | cut -d ' ' -f 1); do c h2 containers info "$container"; done |
    jq -s 'map(.Labels["warren.task"]) | sort'
}

# view_process CONTAINER: what a process in a container of the service `web` observes of its spec.
view_process() {
  # shellcheck disable=SC2016 # the container's shell expands it
  c h2 tasks exec --exec-id "view-$RANDOM" "$1" sh -c '
    hostname; id; pwd; echo "$GREETING"
    # Of the first process: runc 1.1 sometimes raises the soft limit of one that it adds.
    busybox awk "/^Max open files/ { print \$4; print \$5 }" /proc/1/limits
    busybox grep -E "^(CapBnd|NoNewPrivs)" /proc/self/status
    busybox awk "\$2 ~ /^\/(scratch|host\/hosts)?\$/ { print \$2, substr(\$4, 1, 2) }" /proc/mounts | busybox sort
    busybox stat -c "%n %F" /dev/sink
    ip -4 route get 10.77.0.1 | busybox cut -d " " -f 1-3' </dev/null | jq -Rn '[inputs]'
}
container_of() { c h2 containers list -q "labels.\"warren.service\"==$1" | sort | head -n 1; }

# metric_names HOST PORT
metric_names() { on "$1" curl -fsS --noproxy '*' "http://127.0.0.1:$2/metrics" | "$COMPATIBILITY/surface.py" metrics; }
