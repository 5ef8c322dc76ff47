# shellcheck shell=bash
# A stack on the worker h2 whose volume has a password, and the places in which that password could be found.
# A tmpfs accepts any device and shows it in /proc/mounts, which tells what the node has mounted it with.
use fleet probes
export API=h1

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

# credentials_cluster_up: a manager, and a worker with the image.
credentials_cluster_up() {
  fleet_up h1 h2
  starts h1 cluster init --node-id h1 --manager-only && joins h2 && c h2 images import "$MACHINE/web.tar"
}
