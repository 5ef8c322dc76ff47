# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: soak
# time limit: 3600
# The placeholders of a repair by 0.5.0 are found and removed, with and without their marks. A partial restore needs
# none in the repository, with the packaged and with the current restic.
use data backup-servers
current=$WARREN
WARREN=$(released_binary 0.5.0)
fleet_up h1
backup_password
require "a cluster of 0.5.0" starts h1 cluster init --node-id h1
require "with an image" load_image h1
check "and a service" create db --mount rows:/rows
live=$(disk h1)/warren/volumes/$(volume rows .dataId)/data
table='table [1]*'
mkdir "$live/directory" "$FLEET/saved"
head -c 20M /dev/urandom >"$live/$table"
echo kept | tee "$live/kept" >"$live/directory/inner"
cp -a "$live/." "$FLEET/saved"
for name in marked bare; do
  quick_repository "$FLEET/$name"
  check "a destination" api backup add $name "$FLEET/$name" --password-file "$FLEET/password" --schedule '0 0 29 2 *'
done
check "a backup" api backup run rows
first=$(api backup snapshots rows -o json | jq -r 'map(.time) | max')
rm "$live/$table"
for name in marked bare; do
  flip_byte "$FLEET/$name/volumes"
  check "a repair leaves placeholders" says 'could not be healed' api backup repair $name --yes
done
plain() { restic --no-cache --password-file "$FLEET/password" -r "$FLEET/$1/volumes" "${@:2}"; }
placeholders() {
  local index
  for index in $(plain "$1" list index --no-lock); do plain "$1" cat index --no-lock "$index"; done |
    jq -s '[.[].packs[].blobs[] | select(.length == 33 and .uncompressed_length)] | length'
}
check "which are in the index" equal "$(placeholders marked) $(placeholders bare)" '1 1'
mapfile -t forgotten < <(plain bare snapshots --json |
  jq -r 'sort_by(.time) | .[0].id, (.[] | select(.hostname != "rows").id)')
check "the owner forgets a damaged snapshot and its marks" plain bare forget "${forgotten[@]}"
cp "$FLEET/saved/$table" "$live"
check "the file comes back, and 0.5.0 relies on its placeholder" api backup run rows --destination bare
check "the daemon stops" ends TERM h1
WARREN=$current
check "and is upgraded" starts h1 start

check "a backup does not rely on an unmarked placeholder" refuses 1 'backup repair bare' \
  api backup run rows --destination bare
check "which is damage" eventually 20 backup_conditions 'backup-damaged backup-failed'
check "the repair" says 'is whole' api backup repair bare --yes
check "removes it" equal "$(placeholders bare)" 0
check "plain restic finds no damage" plain bare check --read-data
has_table() { plain bare dump --host rows latest "/data/$table" | cmp - "$FLEET/saved/$table"; }
check "and restores the file" has_table
rm "$live/$table"

check "a check knows the marked damage" says 'marked as damaged' api backup check marked --read-data
check "a prune" api backup prune marked
check "removes the placeholders" equal "$(placeholders marked)" 0
rescue() { api backup restore rows --destination marked --at "$first" --partial --as "$1"; }
rescued() { echo "$(disk h1)/warren/volumes/$(volume "$1" .dataId)/data"; }
# has_one_gap VOLUME: the table differs only by zeros, in at most the 8 MiB of one blob.
has_one_gap() {
  local directory
  directory=$(rescued "$1")
  diff -r -x 'table*' "$FLEET/saved" "$directory" && equal "$(stat -c %s "$directory/$table")" $((20 << 20)) &&
    { cmp -l "$FLEET/saved/$table" "$directory/$table" || true; } |
    awk 'NR == 1 { first = $1 } $3 != 0 { wrong = 1 } END { exit wrong || NR == 0 || $1 - first > 8 * 2 ^ 20 }'
}
check "a partial restore names the table" refuses 1 "\"$table\" is missing or incomplete" rescue packaged
check "and keeps its other parts in place" has_one_gap packaged
require "the current restic" use_current_restic h1
check "does the same" refuses 1 "\"$table\" is missing or incomplete" rescue current
check "with the same result" has_one_gap current
check "no private repository is left" equal "$(find "$(disk h1)/warren" -name 'repository-*')" ''

tree=$(plain marked find --json --snapshot "$(plain marked snapshots --json | jq -r 'min_by(.time).id')" \
  --blob "$(sha256sum <"$FLEET/saved/kept" | cut -c-64)" | jq -r '.[] | select(.path | endswith("inner")).parent_tree')
flip_blob "$FLEET/marked/volumes" "$tree"
rm -r "$live/directory"
check "a directory is lost too" says 'could not be healed' api backup repair marked --yes
for name in both-current both-packaged; do
  check "a partial restore names both" tell refuses 1 "\"$table\" is missing" rescue $name
  check "and brings back the rest" equal "$(cat "$(rescued $name)/kept")" kept
  check "the directory among them" told '"directory" is missing'
  [ $name = both-packaged ] || use_packaged_restic h1
done
