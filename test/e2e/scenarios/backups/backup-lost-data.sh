# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# After `cluster restore --from`, no task starts on empty data, and a worker that returns keeps its data.
use data backup-servers
fleet_up h1 h2 h3
for host in h1 h2 h3; do mount_srv $host; done
backup_password
require "an S3 server" s3_up h3
credentials=(--password-file "$FLEET/password" --env-file "$FLEET/s3.env")
require "a manager" starts h1 cluster init --node-id h1
load_image h1 >/dev/null 2>&1
path=$(svc path /srv/path:/d '' 'x-warren: {backup: false}')
compose h1:site "$(svc saved /d)" "$(svc skipped /d '' 'x-warren: {backup: false}')" "$path" "$(svc plain /srv/plain:/d)" \
  "$(svc dumped rows:/d '' 'x-warren: {backup: {command: cat /d/marker}}')" 'volumes: {rows: }'
check "a stack with data that is saved, skipped and dumped" api stack deploy -c /srv/site/compose.yaml site
require "a worker" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
load_image h2 >/dev/null 2>&1
check "with a service that is tied to it" create tied --mount tied:/d --constraint node.id==h2
for name in site_{saved,skipped,path,plain,dumped} tied; do mark "$name" /d "$name"; done
check "a destination" api backup add offsite s3:http://h3:9000/bucket/old "${credentials[@]}"
check "a backup" api backup run
mark tied /d newer

echo "  -- a new machine of the same name, with the current restic; the repository has moved"
for host in h1 h2; do fleet_power_off $host; done
rm -rf "$(disk h1)"
boot h1
use_current_restic h1
s3_down h3
mv "$FLEET/s3/bucket"/{old,new}
s3_up h3
restore=(api cluster restore --from s3:http://h3:9000/bucket/new --workers-lost)
check "a wrong password is refused" \
  refuses 7 'wrong password' "${restore[@]}" --password-file - --env-file "$FLEET/s3.env" <<<wrong
check "and so is a time before the backup" refuses 3 'no such backup' "${restore[@]}" "${credentials[@]}" --at 24h
check "the cluster is restored" tell "${restore[@]}" "${credentials[@]}"
check "it says what is left to do" told 'another node: tied'
s3_down h3
check "it starts while the server is down" starts h1 start
load_image h1 >/dev/null 2>&1
check "the restore keeps trying" eventually 180 says 'trying again' api operation list -o json
check "a task with an anonymous volume waits" eventually 30 waits site_saved 'lost machine'
ends KILL h1
s3_up h3
check "the daemon restarts, and the server returns" starts h1 start
check "the saved data comes back" eventually 240 prints site_saved 'cat /d/marker' site_saved
check "and so does a path without a setting" eventually 120 prints site_plain 'cat /d/marker' site_plain
check "the rest is reported" tell refuses 1 'not all data is back' api backup restore --lost
check "each with its reason" told 'site_skipped.* has no backup' '/srv/path .*has no backup' 'site_rows .*is a dump' \
  'tied may not run on node h1'
compose h1:site "$path"
check "a deploy warns" says 'waits for its data' api stack deploy -c /srv/site/compose.yaml site --detach
for name in site_{skipped,path,dumped} tied; do check "$name waits" eventually 30 waits "$name" 'volume release'; done
check "the next backup" api backup run
check "leaves out what is lost" equal "$(api backup snapshots site_rows -o json | jq length)" 1

echo "  -- the ways on"
check "the dump becomes a volume" api backup restore site_rows --as dump
check "with the command's output" equal "$(api volume export dump - 2>/dev/null | tar -xO ./dump)" site_dumped
for name in site_{skipped,path,dumped}; do
  record=$(api service ps "$name" -o json | jq -r '.[].status.message' | sed -n 's/.*volume release //p')
  check "the data of $name is released" api volume release "$record" --yes
  check "and it starts" has "$name" /d none
done
boot h2
check "the worker returns" starts h2 start
check "its service has its own, newer data" eventually 90 prints tied 'cat /d/marker' newer
check "nothing is missing" says 'No data is missing' api backup restore --lost
