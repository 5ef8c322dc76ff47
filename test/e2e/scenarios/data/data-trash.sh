# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Rule 2 of docs/design/data.md, nothing is gone at once: the trash, what is never deleted, and archives.
use data
require "a cluster with two workers" data_cluster_up
files=$MACHINE/files
mkdir "$files"
# fill VOLUME MARKER [OPTIONS...]: imports it on h2.
fill() { echo "$2" >"$files/marker" && tar -C "$files" -c . | api volume import "$1" - --node h2 "${@:3}"; }
trash_id() { api volume list --deleted -o json | jq -r --arg name "$1" '.[] | select(.name == $name).id'; }
is_trashed() { is_in "$2" h2:trash && listed ".name == \"$1\" and .nodeId == \"h2\" and .deletedAt" --deleted; }
only_h2='placement: {constraints: [node.id==h2]}'

echo "  -- volume delete"
fill rows one >/dev/null 2>&1
check "it names the way back" says 'volume undelete' api volume delete rows
check "the data is in the trash" is_trashed rows one
check "and not in the list" is_unlisted '.name == "rows"'
check "undelete" api volume undelete rows
check "brings it back" is_in one h2:volume
check "for a service" create db --mount rows:/d
check "that mounts it" has db /d one
api service delete db >/dev/null 2>&1
api volume delete rows >/dev/null 2>&1
check "a new volume of that name points to the trash" says 'volume undelete rows' create db --mount rows:/d \
  --constraint node.id==h2
mark db /d two
check "undelete does not replace its data" refuses 4 'has other data now' api volume undelete rows
check "unless asked to" api volume undelete rows --replace
check "the service gets the old data" has db /d one
check "and the new is in the trash" is_trashed rows two
check "--name" api volume undelete rows --name spare
check "gives both" equal "$(copies one) $(copies two)" "h2:volume h2:volume"
check "--now" api volume delete spare --now
check "frees the space" is_in two ""
fill spare three >/dev/null 2>&1
api volume delete spare >/dev/null 2>&1
check "also of what is in the trash" api volume delete spare --now
check "at once" is_in three ""

echo "  -- import --replace"
check "it names the way back" says 'volume undelete' fill rows four --replace
check "the service has the archive" has db /d four
check "the old data is in the trash" is_trashed rows one
check "undelete" api volume undelete "$(trash_id rows)" --replace
check "brings it back" has db /d one
check "--now" fill rows five --replace --now
check "keeps no old data" is_in one ""

echo "  -- archives that are not whole"
cd "$MACHINE" || exit
{ api volume export nothing - 2>/dev/null || true; } | zstd -q >failed-export
echo 'some text' | gzip >text
tar -cf no-member -T /dev/null
head -c 20000 /dev/urandom >"$files/large"
tar -C "$files" -cf whole ./marker ./large
head -c 10240 whole | zstd -q >cut-in-a-member
head -c 1024 whole | zstd -q >cut-between-members
gzip <whole | head -c -4 >cut-gzip
: >empty
rm "$files/large"
cd "$OLDPWD" || exit
trash=$(api volume list --deleted -q)
for archive in failed-export text no-member cut-in-a-member cut-between-members cut-gzip empty; do
  check "$archive is refused" refuses 2 'nothing was imported' api volume import rows "$MACHINE/$archive" --replace
done
check "the service has its data" has db /d five
check "and nothing went to the trash" equal "$(api volume list --deleted -q)" "$trash"
tar -C "$MACHINE" -cf "$MACHINE/top.tar" files
check "one top directory is remarked on" says '--strip-components 1' api volume import rows "$MACHINE/top.tar" --replace
check "with that option" api volume import rows "$MACHINE/top.tar" --replace --strip-components 1
check "the files are at the top" has db /d five
run db 'busybox chown 33:33 /d; busybox chmod 750 /d'
check "an archive without ./" api volume import rows "$MACHINE/whole" --replace
check "leaves the top's owner and mode" eventually 30 prints db 'busybox stat -c "%u:%g %a" /d' '33:33 750'
api service delete db >/dev/null 2>&1

echo "  -- anonymous volumes"
IMAGE=web:volume create cache --constraint node.id==h2 >/dev/null 2>&1
mark cache /www six
name=$(api volume list -o json | jq -r '.[] | select(.owner.serviceName == "cache").name')
check "--renew-anonymous-volumes" says 'undelete' api service update cache --renew-anonymous-volumes
check "starts afresh" has cache /www none
check "the old data is in the trash" eventually 20 is_trashed "$name" six
check "undelete" api volume undelete "$name" --replace
check "gives it to the service again" has cache /www six
check "service delete --volumes" says 'undelete' api service delete cache --volumes
check "moves it to the trash" is_trashed "$name" six
check "undelete" api volume undelete "$name"
IMAGE=web:volume create cache >/dev/null 2>&1
check "keeps it for a service of that name" has cache /www six
api service delete cache >/dev/null 2>&1

echo "  -- prune"
fill unused seven >/dev/null 2>&1
check "it names the way back" says 'undelete' api volume prune --yes
check "an anonymous volume is in the trash" is_trashed "$name" six
check "a named one stays" is_in seven h2:volume
check "undelete" api volume undelete "$name"
check "brings it back" is_in six h2:volume
for slot in 1 2 3; do fill "v-$slot" "slot-$slot" >/dev/null 2>&1; done
create slots --replicas 3 --mount 'v-{{.Task.Slot}}:/d' >/dev/null 2>&1
api service scale slots --replicas 0 >/dev/null 2>&1
check "prune --all" api volume prune --all --yes
check "takes a named volume" is_trashed unused seven
for slot in 1 2 3; do check "but not v-$slot of a service at scale 0" is_in "slot-$slot" h2:volume; done
api service delete slots >/dev/null 2>&1
check "prune --now" api volume prune --all --yes --now
check "frees the space" is_in slot-2 ""

echo "  -- stack delete --volumes"
mounts='own:/own, kept:/kept, ./data:/copy, /srv/path:/path, /anonymous'
compose laptop:shop "$(svc db "$mounts" "$only_h2" 'secrets: [key]')" 'volumes: {own: , kept: }' \
  'secrets: {key: {content: hunter2}}'
check "a stack from a laptop" deploy laptop:shop shop
for kind in own kept copy path anonymous; do mark shop_db /$kind $kind; done
compose laptop:shop "$(svc db "$mounts" "$only_h2" 'secrets: [key]')" \
  'volumes: {own: , kept: {external: true, name: shop_kept}}' 'secrets: {key: {external: true, name: shop_key}}'
check "marks a volume and a secret external" deploy laptop:shop shop
check "it is deleted with its volumes" tell api stack delete shop --volumes
check "which says what stays, and the way back" told '/srv/path on node h2 is kept' 'data.* is kept' 'undelete'
check "its volume is in the trash" is_trashed shop_own own
check "and so is the anonymous one" is_in anonymous h2:trash
check "the external volume stays" is_in kept h2:volume
check "and the external secret" api secret inspect shop_key
check "and the data of ./data" is_in copy h2:volume
check "and the path" is_in path h2:path
check "prune --all" api volume prune --all --yes
check "leaves those two as well" equal "$(copies copy) $(copies path)" "h2:volume h2:path"
name=$(api volume list --deleted -o json | jq -r '.[] | select(.owner.serviceName == "shop_db").id')
check "undelete" api volume undelete shop_own shop_kept "$name"
check "and a deploy" deploy laptop:shop shop
for kind in own kept copy path anonymous; do check "bring back /$kind" has shop_db /$kind $kind; done
check "--volumes --now" api stack delete shop --volumes --now
check "frees the space" equal "$(copies own)$(copies anonymous)" ""
check "deleting a path's record" says 'Its files stay' api volume delete /srv/path --now
check "leaves the files" is_in path h2:path

echo "  -- a prune through Docker's commands"
fill near eight >/dev/null 2>&1
tar -C "$files" -c . | api volume import far - --node h3 >/dev/null 2>&1
check "a machine that is no node is refused" refuses 1 'nothing was removed' from laptop docker volume prune -af
check "a node prunes" says near from h2 docker volume prune -af
check "only its own volumes" is_in eight "h2:trash h3:volume"
