#!/usr/bin/env bash
# nfs.sh FUNCTION ARGUMENT...: the part of the step nfs that runs in the VMs.
# shellcheck disable=SC2016
set -euo pipefail
# shellcheck source=test/e2e/lib/assertions.sh
source "$(dirname "$0")/assertions.sh"
data=/mnt/shared/app

eventually() { bash "$(dirname "$0")/functions.sh" eventually bash "$0" "$@"; }

export_directory() {
  install -d -o 1000 -g 1000 /mnt/shared $data
  systemctl start nfs-server
  exportfs -o rw,root_squash 192.168.78.3:/mnt/shared
}
mount_directory() { mkdir -p /mnt/shared && mount -t nfs4 192.168.78.2:/mnt/shared /mnt/shared; }

# Each second it adds "ID COUNT" to ID.log, which it keeps open, so that the line stays in the page cache. Its id goes
# into `writers` at once. A cut link blocks only that second write, which is therefore another process.
deploy_writer() {
  cat >/tmp/nas.yaml <<'YAML'
services:
  db:
    image: web:demo
    user: "1000:1000"
    stop_grace_period: 0s
    volumes: [/mnt/shared/app:/data]
    x-warren: {standby: {failover: auto}}
    deploy: {placement: {constraints: [node.labels.nas==yes]}}
    command:
      - sh
      - -c
      - |
        read id </proc/sys/kernel/random/uuid
        while :; do echo $$id >>/data/writers; sleep 1; done &
        exec 3>>/data/$$id.log
        count=0
        while :; do count=$$((count + 1)); echo $$id $$count >&3; sleep 1; done
YAML
  warren node label second nas=yes
  sed '/x-warren/d' /tmp/nas.yaml >/tmp/nas-first.yaml
  warren stack deploy -c /tmp/nas-first.yaml nas --timeout 5m
  warren node label vm nas=yes
  warren stack deploy -c /tmp/nas.yaml nas --timeout 5m
}

# Nothing fails over by itself from vm, which is the only manager.
has_standby_on() {
  warren volume inspect $data -o json |
    jq -e --arg node "$1" '.standbyStatus | .nodeId == $node and .state == "ok" and (.autoReady or $node == "second")'
}
await_standby_on() { eventually has_standby_on "$1"; }
switch_over() { warren volume failover $data --yes --timeout 5m; }
has_no_token() { equal "$(find /mnt/shared -name '.warren*')" ''; }

# has_had_writers COUNT: so many, and the last one still writes.
has_had_writers() {
  local before
  before=$(wc -l <$data/writers) && sleep 3 && [ "$(wc -l <$data/writers)" -gt "$before" ] &&
    equal "$(find $data -name '*.log' | wc -l)" "$1" && equal "$(tail -n 2 $data/writers | uniq | wc -l)" 1
}
await_writers() { eventually has_had_writers "$1"; }
# A killed process that waits for the server stays in the table, so this looks for the loop's next sleep.
has_no_writer() { for _ in 1 2 3 4 5; do ! pgrep -u 1000 -r S -x sleep || return 1; sleep 1; done; }

note_files() { cp -R $data /tmp/before-return; }
first_writer() { head -n 1 /tmp/before-return/writers; }
# Up to the cut, both files grow at the same rate. The lease is 12 s, and emulation makes the two loops drift.
has_no_late_write() {
  sleep 60
  [ "$(wc -l <"$data/$(first_writer).log")" -le $(($(grep -c "$(first_writer)" /tmp/before-return/writers) * 5 / 4 + 12)) ]
}
flushed_lines() {
  local id
  id=$(first_writer)
  echo "$(($(wc -l <"$data/$id.log") - $(wc -l <"/tmp/before-return/$id.log"))) lines of its open file"
  echo "$(($(grep -c "$id" $data/writers) - $(grep -c "$id" /tmp/before-return/writers))) lines over the new writer's"
}

"$@"
