# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Restores when only some machines are lost: first the manager, then a worker whose task has failed over.
use data
require "a cluster with two workers" data_cluster_up
echo 'a long password for the test' >"$FLEET/password"
destination=("$FLEET/repository" --password-file "$FLEET/password")
put laptop site/files/marker local
compose laptop:site "$(svc sent ./files:/d)"
check "a relative path that is sent from a laptop" deploy laptop:site site
put h2 single/marker saved
compose h2:single "$(svc file ./marker:/www/marker)"
check "a path that is one file" deploy h2:single single
IMAGE=web:volume check "a service whose image declares a volume" create cache
mark site_sent /d saved
mark cache /www saved
check "a destination" api backup add disk "${destination[@]}"
check "a backup" api backup run
mark site_sent /d newer
mark single_file /www newer
containers=$(runs h2)

echo "  -- the manager is lost, and a new cluster is made by mistake"
wipe() { ends KILL h1 && on h1 find /var/lib/warren -mindepth 1 -delete; }
cluster=$(restic --no-cache -r "$FLEET/repository/cluster" -p "$FLEET/password" snapshots --json |
  jq -r '.[0].tags[] | select(startswith("cluster="))[8:]')
wipe
starts h1 cluster init --node-id other --manager-only --api-addr h1:8090 --bind-addr h1:7990
api backup add disk "${destination[@]}" >/dev/null 2>&1
check "it makes a backup in the same repository" api backup run
wipe
command=(api cluster restore --from "${destination[@]}" --keep-workers --node-id m2 --manager-only --node-down 5s)
check "a restore does not guess" refuses 2 "$cluster" "${command[@]}"
check "nor whether the workers are lost" refuses 1 'add --keep-workers' \
  api cluster restore --from "${destination[@]}" --node-id m2 --cluster "$cluster"
check "the first cluster is restored" "${command[@]}" --cluster "$cluster"
check "it starts" starts h1 start
for node in h2 h3; do check "$node returns" eventually 60 answers $node; done
check "the workers keep their newer data" has site_sent /d newer
check "and their containers" still_run h2 "$containers"

echo "  -- backups from before the restore"
check "the file is restored" api backup restore --stack single --yes
check "in its place" has single_file /www saved
check "the sent path is restored" api backup restore ./files --yes
check "another deploy" deploy laptop:site site
check "does not overwrite it" has site_sent /d saved

echo "  -- a lost node"
home=$(node_of cache)
name=$(api volume list -o json | jq -r '.[] | select(.owner.serviceName == "cache").name')
fleet_power_off "$home"
check "the node is down" eventually 90 node_is "$home" DOWN
check "its anonymous volume is restored on the other" api backup restore "$name" --node "$(other "$home")" --yes
check "and is mounted again" has cache /www saved
