# shellcheck shell=bash
# suite: test-all
# The credentials of a volume, from release 0.2.0 through an upgrade, a change of password and a reboot with no manager.
# A tmpfs accepts any device and shows it in /proc/mounts, which tells what the node has mounted it with.
use fleet probes
released=$(released_binary 0.2.0)
fleet_up h1 h2
export API=h1
for host in h1 h2; do install -D -m 755 "$released" "$FLEET/bin/$host/warren"; done
use_programs_per_host
upgrade() {
  install -m 755 "$WARREN" "$FLEET/bin/$1/warren.new"
  mv "$FLEET/bin/$1/warren.new" "$FLEET/bin/$1/warren"
  ends TERM "$1"
  starts "$1" start
}
# deploy PASSWORD REPLICAS
deploy() {
  cat >"${log:?}/compose.yaml" <<END
services:
  app: {image: "web:demo", stop_grace_period: 0s, restart: always, volumes: ["docs:/docs"], deploy: {replicas: $2}}
volumes:
  docs: {driver_opts: {type: tmpfs, device: "ann:$1@nas"}}
END
  api stack deploy shop -c "$log/compose.yaml"
}
mounted_with() {
  local pid
  pid=$(runs h2 | awk 'NR == 1 { print $2 }')
  [ -n "$pid" ] && on h2 grep "^ann:$1@nas /docs " "/proc/$pid/mounts"
}
memos() {
  local ids
  ids=$(c h2 containers list -q) || return 1
  for id in $ids; do c h2 containers info "$id" | jq -r '.Extensions[].value' | base64 -d; done
}
memos_have() { memos | grep -ac "$1"; }
journal_has() { on h2 sh -c "grep -a -q $1 /var/lib/warren/worker.sqlite*"; }
new_backup() { rm -f "$log/backup" && api cluster backup "$log/backup" >/dev/null && zcat -f "$log/backup"; }
backup_has() { new_backup | grep -ac "$1"; }
shown() { api volume list && api volume list -o json && api task list -o json && api events -o json; }

require "a cluster of 0.2.0 begins" starts h1 cluster init --node-id h1 --manager-only
token=$(api cluster join-token worker -q)
require "a worker joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$token"
c h2 images import "$MACHINE/web.tar" >/dev/null
WARREN=$released check "a stack with a password" deploy clear-one 1
check "mounts it" mounted_with clear-one
check "0.2.0 has it in a backup" backup_has clear-one
check "in the journal" journal_has clear-one
check "and in containerd" memos_have clear-one
before=$(runs h2)

check "the manager is upgraded" upgrade h1
check "and seals it" eventually 20 lacks clear-one new_backup
check "the same file deploys" deploy clear-one 1
check "nothing was restarted" still_run h2 "$before"
check "the worker of 0.2.0 starts another task" deploy clear-one 2
before=$(runs h2)

check "the worker is upgraded" upgrade h2
check "its journal has it no more" eventually 20 finds_nothing journal_has clear-one
check "nor has containerd" eventually 20 lacks clear-one memos
check "which still has the tasks" memos_have 'ann:\*\*\*@nas'
check "a deploy takes another password" says 'new credentials' deploy clear-two 2
check "nothing was restarted" eventually 20 still_run h2 "$before"
check "a task starts after that" deploy clear-two 3
check "the device is shown without it" grep -F 'ann:***@nas' <(shown)
check "no answer has it" lacks clear- shown

fleet_power_off h2
fleet_boot h2
fleet_cut h2
check "the worker starts with no manager" starts h2 start
check "and mounts with the new password" eventually 60 mounted_with clear-two
for host in h1 h2; do
  check "no file of $host has it" finds_nothing on $host grep -rlaD skip clear-two /var/lib/warren
done
check "nor has a log" finds_nothing grep clear- "$log"/h?.log
fleet_down
