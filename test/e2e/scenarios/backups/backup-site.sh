# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Backups over SFTP from a worker: what `backup add` refuses, methods, pruning, and a site without managers.
use data backup-servers
fleet_up h1 h2 nas
for host in h1 h2; do mount_srv $host; done
backup_password
require "a manager" starts h1 cluster init --node-id h1 --manager-only
require "a worker" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
require "with an image" load_image h2
require "an SFTP server" sftp_up nas
check "a service" create db --mount rows:/d
mkdir "$(disk h2)/srv/photos"
check "and one with an absolute path" create album --mount /srv/photos:/d
mark db /d one
mark album /d picture

echo "  -- backup add"
sftp=sftp://root@nas:2222/$FLEET/sftp volumes=$FLEET/sftp/volumes
add() { api backup add nas "$1" --password-file "$FLEET/password" --schedule '0 0 29 2 *' "${@:2}"; }
keys=(--ssh-key "$FLEET/ssh/key" --known-hosts "$FLEET/ssh/known_hosts")
check "a directory that only one node has" refuses 1 'on h2: there is no repository' add /srv/backup
echo "[nas]:2222 $(cat "$FLEET/ssh/key.pub")" >"$FLEET/ssh/other_host"
check "another host key" refuses 1 'host key' add "$sftp" "${keys[@]}" --known-hosts "$FLEET/ssh/other_host"
check "another user key" refuses 1 'was denied' add "$sftp" "${keys[@]}" --ssh-key "$FLEET/ssh/host"
echo RESTIC_PASSWORD_COMMAND=true >"$FLEET/env"
check "a variable that runs a program" refuses 2 'not allowed' add "$sftp" "${keys[@]}" --env-file "$FLEET/env"
check "keeping nothing" refuses 2 '--keep' add "$sftp" "${keys[@]}" --keep 0d
check "none of them was stored" equal "$(api backup list -o json | jq -c .)" '[]'
check "the right keys" tell add "$sftp" "${keys[@]}"
check "are tried from each node" told 'Tried from: h1, h2'

echo "  -- methods"
check "the path is saved without a copy" api volume update h2:/srv/photos --backup-live
check "backup run" api backup run
saved() { equal "$(restic_alone "$volumes" dump --host "$1" latest "$2")" "$3"; }
check "has the volume" saved rows /data/marker one
check "and the path" saved h2:/srv/photos /photos/marker picture
check "no disk has the credentials in clear" finds_nothing grep -rlF -D skip -e 'battery staple' \
  -e 'OPENSSH PRIVATE KEY' "$(disk h1)/warren" "$(disk h2)/warren"
check "a command" api volume update rows --backup-command 'echo half; exit 3'
check "that fails" refuses 1 'exited with 3' api backup run rows
check "is a condition" eventually 20 backup_conditions backup-failed
api volume update rows --backup-command 'echo dump >/d/dump' >/dev/null
check "as does one that prints nothing" refuses 1 'printed nothing' api backup run rows
check "and saves nothing" snapshot_files "$volumes" 2
check "another" api volume update rows --backup-command 'echo dump of $(cat /d/marker)'
check "succeeds" api backup run rows
check "and its output is saved" saved rows /dump 'dump of one'
check "which ends the condition" eventually 20 backup_conditions ''
api volume update rows --backup-default >/dev/null
api volume update /srv/photos --no-backup >/dev/null

echo "  -- pruning"
check "--keep 1" api backup update nas --keep 1
mark db /d two
check "and a backup" api backup run rows
check "leave one snapshot of each" eventually 120 snapshot_files "$volumes" 2
check "backup check" api backup check --read-data
check "it is the last" saved rows /data/marker two

echo "  -- without managers"
check "a backup each minute" api backup update nas --schedule '* * * * *' --keep 100
mark db /d three
check "the manager dies" ends KILL h1
check "and the worker" ends KILL h2
echo offline | tee "$(disk h2)"/warren/volumes/????????????????????/data/marker >/dev/null
since=$(date -u +%FT%T)
launches h2 start
is_saved_offline() { sleep 3 && saved rows /data/marker offline; }
check "the worker backs up from its journal" eventually 150 is_saved_offline
is_logged() { [ "$(grep backup.saved "$log/h2.log" | tail -1 | cut -c1-19)" \> "$since" ]; }
check "and notes it" eventually 30 is_logged
check "the server stops, so that no later backup succeeds" sftp_down nas
check "the manager returns" starts h1 start
check "and learns of the backup" eventually 60 listed ".name == \"rows\" and .lastBackupAt > \"$since\""
check "its own fails, and says why" eventually 90 backup_is 'cluster state' failed 'cannot reach'

check "backup delete" api backup delete nas
check "ends the condition" eventually 20 backup_conditions ''
check "and keeps the snapshots" saved rows /data/marker offline
