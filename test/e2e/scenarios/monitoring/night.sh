# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# A night with a deploy, a leak, a crash, full CPU and a power cut. `status` and the commands that it names find each.
use data alerts
fleet_up h1
mount_srv h1
require "a cluster" starts h1 cluster init --node-id h1
require "with an image" load_image h1
# file COLOUR
file() {
  put h1 shop/compose.yaml "x-base: &base
  image: web:demo
  restart: always
  stop_grace_period: 0s
  environment: {COLOUR: $1, DB_PASSWORD: hunter2-$1, TZ: UTC}
  command: [sh, -c, 'until [ -e /tmp/crash ]; do sleep 0.2; done; busybox rm /tmp/crash; echo bad page; exit 3']
services:
  db: *base
  leaky: {<<: *base, mem_limit: 24m, memswap_limit: 24m}
  busy: {<<: *base, cpus: 0.05}"
}
shop() { api compose -f /srv/shop/compose.yaml "$@"; }
in_git() { on h1 git -C /srv/shop -c user.name=owner -c user.email=owner@example.com "$@"; }
file blue
in_git init -q && in_git add . && in_git commit -qm first
check "a stack" shop up -d
file green
check "a dry run" tell shop up -d --dry-run
check "shows what differs" told 'environment.COLOUR: changed$' 'environment.DB_PASSWORD: changed$'
check "and nothing else" finds_nothing grep -e hunter2 -e TZ "$log/told"
check "the deploy" shop up -d

burn_from=$(date +%s)
run shop_busy 'busybox timeout 65 sh -c "while :; do :; done"' >/dev/null 2>&1 &
run shop_leaky 'busybox dd if=/dev/zero of=/dev/null bs=64M count=1' >/dev/null 2>&1 || true
run shop_db 'echo >/tmp/crash' || true
check "the killed process is a condition" eventually 60 shows h1 out-of-memory
check "although its container lives on" equal "$(running shop_leaky '.[0].status.attempt // 0')" 0
check "service ps has the cause of the crash" says 'ago: exited with 3' api service ps shop_db
check "and so has compose ps" says 'shop-db-1 crashed' shop ps
usage() { api stats --since 1h -o json | holds ".[] | select(.name == \"$1\") | .total | $2"; }
check "the load is recorded" eventually 90 usage shop_busy '.cpuPeakPercent > 3 and .throttledPercent > 0'
check "the daemon stops" ends TERM h1
fleet_power_off h1
check "the machine boots" boot h1
check "and Warren starts" starts h1 start
check "the stack is back" eventually 60 run shop_db :

echo "  -- the morning"
api status >"$log/told" || true
check "status has the night in a line" told "^Last day: .*shop_db crashed" 'shop_leaky had a process killed for memory'
# named WORD: runs the command with that word which the last line of status names.
named() {
  local words
  read -ra words < <(api status | grep '^Last day' | grep -o "'warren $1 [^']*" | cut -d' ' -f2-)
  tell api "${words[@]}"
}
check "its command for usage" named stats
check "has the peak" told '^shop_busy +[0-9.]+% / [3-6]\.[0-9]% +20'
check "with its time" usage shop_busy ".cpuPeakAt | fromdate | . >= $burn_from and . < $burn_from + 100"
check "its command for events" named events
check "has all the rest" eventually 20 eval 'named events && told "node .* booted" \
  "stack shop deployed by root@h1: deploy 2, commit [0-9a-f]{12}-dirty" "shop_leaky.1 .* memory-kill" \
  "shop_db.1 .* crashed on h1: exited with 3" "shop_db.1 .* exited on h1: lost when its machine went down"'
read -ra logs < <(grep -o 'see: warren service logs .*' "$log/told" | cut -d' ' -f3-)
check "the crash names its last lines" says 'bad page' api "${logs[@]}"
check "one service's timeline" tell api events --service shop_db --since 12h
check "has its deploy, its crash and its node" told deployed crashed booted
check "and no other service" finds_nothing grep 'shop_leaky\.1' "$log/told"
check "--until ends it" lacks crashed api events --stack shop --until "$(date -u -d "@$((burn_from - 1))" +%FT%TZ)"
check "the history names the keys" says 'shop_db (environment.COLOUR, environment.DB_PASSWORD)' api stack history shop
check "the nodes have their disks" says 'LEAST FREE DISK' api stats --since 30d --by node
