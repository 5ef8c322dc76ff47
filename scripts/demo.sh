#!/usr/bin/env bash
# demo.sh up|down: runs Warren on this machine, with its state in a directory of its own, and deploys examples/counter on images made
# here. `up` may be run again at any time; `down` removes everything `up` made.
# WARREN_DEMO_BINARY names a binary to run instead of building one.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/cgroups.sh
source scripts/cgroups.sh

state=${WARREN_DEMO_STATE:-/var/lib/warren-demo}
run=${WARREN_DEMO_RUN:-/run/warren-demo}
port=${WARREN_DEMO_PORT:-8088}
bridge=warrendemo0
subnet=10.87.0.0/16
namespace="warren-demo"
# A copy, because each new container runs this file, also while a later build replaces the original.
warren=${WARREN_DEMO_BINARY:-$PWD/.build/demo/warren}
export WARREN_SOCKET=$run/warren.sock

say() { if [ -t 1 ]; then printf '\n\033[1m%s\033[0m\n' "$*"; else printf '\n%s\n' "$*"; fi; }
show() { printf '\n$ %s\n' "${*/#$warren/warren}" && "$@"; }
fail() {
  echo "error: $*" >&2
  exit 1
}
# daemon_pid: the pid of the demo's daemon, if the pid in the file is alive and is that daemon.
daemon_pid() {
  local pid
  pid=$(cat "$run/pid" 2>/dev/null) || return 1
  tr '\0' ' ' <"/proc/$pid/cmdline" 2>/dev/null | grep -q -- "--data-dir $state" && echo "$pid"
}

build() {
  scripts/dependencies.sh build
  if [ -x "$warren" ] && [ -z "$(find Sources Package.swift -newer "$warren" -print -quit)" ]; then return; fi
  say "Building a debug binary (the first time takes about 15 minutes on two cores)"
  scripts/debug-build.sh --product warren
  install -D .build/debug/warren "$warren"
}

start_daemon() {
  if daemon_pid >/dev/null; then return; fi
  mkdir -p "$run"
  cgroup_claim "$namespace"
  say "Starting a cluster of one machine (log: $run/warren.log)"
  setsid "$warren" cluster init --data-dir "$state" --socket "$WARREN_SOCKET" --containerd-namespace "$namespace" --bridge "$bridge" \
    --cni-subnet "$subnet" --metrics-addr 127.0.0.1:9098 </dev/null >"$run/out" 2>>"$run/warren.log" &
  echo $! >"$run/pid"
  for _ in $(seq $((300 * ${TEST_TIME_FACTOR:-1}))); do
    if grep -q 'Cluster initialized successfully' "$run/out"; then
      cat "$run/out"
      return
    fi
    # Not daemon_pid: just after the fork, the process still has the command line of this script.
    kill -0 $! 2>/dev/null || break
    sleep 0.1
  done
  tail -20 "$run/warren.log" >&2
  fail "the daemon did not start; its log is above"
}

# visit: prints the page, and keeps its number in $visits.
visit() {
  local page
  page=$(curl -fsS --max-time 5 --retry 10 --retry-all-errors --retry-delay 1 "http://127.0.0.1:$port/cgi-bin/count") || fail "the page does not answer"
  echo "  $page"
  visits=${page##* }
}

deploy() { REDIS_PASSWORD=$(cat "$state/redis-password") PORT=$port show "$warren" stack deploy -c examples/counter/compose.yaml; }

up() {
  [ "$(id -u)" = 0 ] || fail "containers need root; run this as root"
  scripts/dependencies.sh run
  [ -f .build/images/redis.tar ] || scripts/dependencies.sh images
  [ -n "${WARREN_DEMO_BINARY:-}" ] || build
  start_daemon

  say "Making a web image and a Redis image from Debian's packages, and loading them"
  mkdir -p .build/images
  scripts/web-image.sh "$run/web.tar"
  [ -f .build/images/redis.tar ] || scripts/debian-image.sh redis .build/images/redis.tar
  show "$warren" image load "$run/web.tar"
  show "$warren" image load .build/images/redis.tar

  say "Deploying a Compose file: two web replicas behind port $port, and Redis with a volume and a secret"
  [ -f "$state/redis-password" ] || (umask 077 && od -An -N16 -tx1 /dev/urandom | tr -d ' \n' >"$state/redis-password")
  deploy
  visit
  visit

  say "Deleting the stack, and deploying it again with another greeting: the volume keeps the count"
  before=$visits
  show "$warren" stack delete counter
  GREETING=Welcome deploy
  visit
  [ "$visits" -gt "$before" ] || fail "the count did not survive"
  show "$warren" stack ps counter

  say "It stays running. Try:"
  cat <<TXT
  export WARREN_SOCKET=$WARREN_SOCKET PATH=${warren%/*}:\$PATH
  curl http://127.0.0.1:$port/cgi-bin/count
  warren dashboard               # prints a URL to open in a browser
  warren stats
  warren service scale counter_web=4
  warren service exec counter_web -- sh -c 'hostname; ps'
  warren stack logs counter -f
  warren events
  kill -9 \$(cat $run/pid)        # then: make demo; the containers never noticed
  make demo-down                 # removes everything
TXT
}

down() {
  [ "$(id -u)" = 0 ] || fail "run this as root"
  if daemon_pid >/dev/null || [ -d "$state" ]; then
    [ -x "$warren" ] || fail "the demo's binary is gone; run 'make demo' to build it, then 'make demo-down'"
    start_daemon >/dev/null
    while read -r name; do
      "$warren" service delete "$name"
    done < <("$warren" service list -o json | python3 -c 'import json, sys; [print(s["spec"]["name"]) for s in json.load(sys.stdin)]')
    "$warren" image prune >/dev/null
    pid=$(daemon_pid)
    kill -TERM "$pid"
    while kill -0 "$pid" 2>/dev/null && ! grep -q '^State:.Z' "/proc/$pid/status"; do sleep 0.1; done
  fi
  for table in "$bridge" "$bridge.cluster"; do nft delete table ip "$table" 2>/dev/null || true; done
  ip link delete "$bridge" 2>/dev/null || true
  # Only where the firewall drops forwarded packets by default.
  { iptables -S FORWARD 2>/dev/null || true; } | sed -n "s/^-A \\(.* \"warren $bridge\" .*\\)/-D \\1/p" | xargs -r -L1 iptables -w
  rmdir /sys/fs/cgroup/*/"$namespace" 2>/dev/null || true
  cgroup_release "$namespace"
  rm -rf "$state" "$run" "/run/warren/$bridge".{lock,json,names,docker}
  echo "The demo is gone."
}

case ${1:-} in
  up) up ;;
  down) down ;;
  *)
    echo "usage: demo.sh up|down" >&2
    exit 2
    ;;
esac
