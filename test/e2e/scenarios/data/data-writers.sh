# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Rule 3 of docs/design/data.md, one writer, and the mounts through which a container must not write.
use data
require "a cluster with two workers" data_cluster_up

# writer NAME MOUNT: it logs its name ten times a second, until it is killed 3 s after SIGTERM.
writer() {
  GRACE=3s svc "$1" "$2" '' "command: [sh, -c, 'trap \"\" TERM; while :; do echo $1 >>/d/log; sleep 0.1; done']"
}
# wrote SERVICE NAMES: they wrote one after the other.
wrote() { eventually 20 prints "$1" 'busybox uniq /d/log | busybox xargs' "$2"; }

for case in "path h2:path ./data" "copy laptop:copy ./data" "absolute laptop:absolute /srv/db" "named h2:named rows"; do
  read -r stack checkout source <<<"$case"
  echo "  -- a service with $source is renamed, from $checkout"
  compose "$checkout" "$(writer old "$source:/d")" 'volumes: {rows: }'
  check "it writes" deploy "$checkout" "$stack"
  compose "$checkout" "$(writer new "$source:/d")" 'volumes: {rows: }'
  check "without --prune the deploy is refused" refuses 1 'deploy with --prune' deploy "$checkout" "$stack"
  check "and the old service writes alone" wrote "${stack}_old" old
  check "with --prune" deploy "$checkout" "$stack" --prune
  check "the new one starts when the old one has ended" wrote "${stack}_new" "old new"
  check "a rollback" api stack rollback "$stack" --timeout 40s
  check "waits too" wrote "${stack}_old" "old new old"
  api stack delete "$stack" --detach >/dev/null 2>&1
done

echo "  -- blue-green"
create named --mount blue:/d >/dev/null 2>&1
check "is refused for a named volume" \
  refuses 2 'blue-green' api service update named --strategy blue-green --env-add A=1
IMAGE=web:volume create image >/dev/null 2>&1
task=$(running image '.[].id')
check "and for an image's VOLUME" refuses 1 'VOLUME of its image' \
  api service update image --strategy blue-green --env-add A=1
check "whose task runs on alone" equal "$(running image '.[].id')" "$task"
api service delete named image >/dev/null 2>&1

echo "  -- two stacks"
compose laptop:common "$(svc db rows:/d)" 'volumes: {rows: {name: common}}'
check "the first with a name" tell deploy laptop:common first
check "is not warned" finds_nothing grep '^warning' "$log/told"
mark first_db /d common
check "the second with that name" tell deploy laptop:common second
check "is warned" told '^warning: volume common was created by stack first'
check "and shares the data" has second_db /d common
compose laptop:one "$(svc one b_c:/d)" 'volumes: {b_c: }'
compose laptop:two "$(svc two c:/d)" 'volumes: {c: }'
check "stack a has the volume b_c" deploy laptop:one a
check "stack a_b with the volume c is refused" refuses 4 'belongs to stack a' deploy laptop:two a_b
check "and has no service" refuses 3 a_b_two api service inspect a_b_two
api stack delete first second a >/dev/null 2>&1
check "also after the first was deleted" refuses 4 'belongs to stack a' deploy laptop:two a_b

echo "  -- a mount below a read-only mount"
on h2 sh -c 'mkdir -p /srv/outer/inner && mount -t tmpfs tmpfs /srv/outer/inner && echo inner >/srv/outer/inner/marker'
check "a service mounts the outer directory" create reader --mount /srv/outer:/d:ro --constraint node.id==h2
check "it reads the inner mount" has reader /d/inner inner
check "and cannot write to it" refuses 1 'Read-only' run reader 'echo >/d/inner/file'

echo "  -- a subpath that another container turns into a link"
put h2 host/marker host
owner=$(svc owner rows:/d 'placement: {constraints: [node.id==h2]}')
parts='{type: volume, source: rows, target: /d, volume: {subpath: part}}'
compose h2:sub "$owner" 'volumes: {rows: }'
deploy h2:sub sub >/dev/null 2>&1
run sub_owner 'busybox mkdir /d/part && echo part >/d/part/marker'
compose h2:sub "$owner" "$(svc user "$parts")" 'volumes: {rows: }'
check "a service mounts the subpath" deploy h2:sub sub
check "and has its files" has sub_user /d part
run sub_owner 'cd /d && busybox mv part real && busybox ln -s /srv/host part'
check "a running task keeps the directory" has sub_user /d part
api service update sub_user --force --detach >/dev/null 2>&1
check "a new one is refused the link" eventually 30 waits sub_user 'leads out of it'
