# shellcheck shell=bash disable=SC2034,SC2154 # upgrade.sh and the files below share the variables
# The checks of ../../upgrade.sh for 0.8.0. Nothing needs a later feature level, so nothing is refused because of its
# managers. Its followed checkout, its stack that is down, its half-finished download, its paths on a shared file system
# and its viewer's context have to outlast the upgrade.
# shellcheck source=test/compatibility/following.sh
source "$COMPATIBILITY/following.sh"
# shellcheck source=test/compatibility/downloads.sh
source "$COMPATIBILITY/downloads.sh"
# shellcheck source=test/compatibility/shared-paths.sh
source "$COMPATIBILITY/shared-paths.sh"

# The first manager that runs tasks.
checkout_host=h2

is_verified() { new_cli h1 volume verify "$1"; }

# in_service SERVICE SCRIPT
in_service() { new_cli h1 service exec "$1" -- sh -ec "$2" </dev/null; }
# service_prints SERVICE SCRIPT OUTPUT
service_prints() { equal "$(in_service "$1" "$2" | xargs)" "$3"; }

# upgrade.sh sees to it that no task of the stack `shop` is touched.
cat >"$MACHINE/shop.yaml" <<'YAML'
x-base: &base {image: "web:demo", stop_grace_period: 0s, deploy: {update_config: {monitor: 0s}}}
services:
  short: {<<: *base, volumes: ["/srv/shared/short:/data"]}
  long: {<<: *base, volumes: [{type: bind, source: /srv/shared/long, target: /data}]}
YAML

mkdir -p "$MACHINE/apps/news"
echo 0 >"$MACHINE/apps/news/settings"
cat >"$MACHINE/apps/news/compose.yaml" <<'YAML'
services:
  app:
    image: web:demo
    command: [sh, -c, "cat /settings >/loaded; exec sleep 1000000"]
    environment: ["WORD=${WORD}"]
    stop_grace_period: 0s
    volumes: ["./settings:/settings:ro", "./data:/data"]
    deploy: {update_config: {monitor: 0s}}
YAML

cat >"$MACHINE/paused.yaml" <<'YAML'
services:
  app:
    image: web:demo
    stop_grace_period: 0s
    volumes: ["rows:/data"]
    deploy: {placement: {constraints: [node.id==w5]}, update_config: {monitor: 0s}}
volumes:
  rows:
YAML

mount_own_srv() { on "$1" mount -t tmpfs -o mode=755 tmpfs /srv && mount_shared "$1"; }

# deploy_shop CLI
deploy_shop() { "$1" h1 stack deploy -c "$MACHINE/shop.yaml" shop --timeout 2m; }
list_shared_paths() {
  installed_cli h1 volume list -o json |
    jq -c 'map(select(.path // "" | startswith("/srv/shared/")) | [.path, .nodeId]) | sort'
}
remember_shared_paths() { shared_paths=$(list_shared_paths) && jq -e 'length == 2' <<<"$shared_paths"; }
keeps_shared_paths() { equal "$(list_shared_paths)" "$shared_paths"; }

# compose_paused CLI ARGUMENTS...
compose_paused() { "$1" h1 compose -f "$MACHINE/paused.yaml" -p paused "${@:2}"; }
address_of_paused() { new_cli h1 service inspect paused_app -o json | jq -er .virtualIp; }
take_paused_down() {
  compose_paused old_cli up -d --wait --wait-timeout 120 && in_service paused_app 'echo written >/data/rows' &&
    paused_address=$(address_of_paused) && compose_paused old_cli down
}
has_paused_address() { equal "$(address_of_paused)" "$paused_address"; }

follow_news() {
  create_checkout "$MACHINE/apps" && old_cli h2 stack deploy -c /srv/apps/news/compose.yaml --timeout 2m &&
    in_service news_app 'echo written >/data/rows' && old_cli h2 stack follow /srv/apps --enable --every 1h
}

pushes=0
push_settings() { pushes=$((pushes + 1)) && push_edit news/settings "s/.*/$pushes/"; }

# news_has SETTINGS: also what git does not hold.
# shellcheck disable=SC2016 # the container's shell expands it
news_has() { eventually 30 service_prints news_app 'cat /loaded /data/rows; echo $WORD' "$1 written untracked"; }

# deploys_last_push CLI
deploys_last_push() { "$1" h2 stack follow /srv/apps && news_has "$pushes"; }

# viewer_is_limited CLI HOST: a manager refuses a viewer's request if it does not know one of the fields.
viewer_is_limited() {
  local viewer=(--context wall --manager "$2:8080")
  "$1" h1 service list "${viewer[@]}" && "$1" h1 service logs web --tail 1 "${viewer[@]}" &&
    exits_with '0|1' "$1" h1 status "${viewer[@]}" &&
    refuses 7 'role viewer' "$1" h1 service scale web --replicas 0 "${viewer[@]}"
}

before_upgrade() {
  local host name
  for host in "${container_hosts[@]}"; do require "$host mounts a shared file system" mount_own_srv "$host"; done
  require "a stack with shared paths is deployed" deploy_shop old_cli
  for name in short long; do require "$name writes" in_service "shop_$name" "echo $name >/data/marker"; done
  require "the paths have their records" eventually 30 remember_shared_paths
  require "a viewer's context is exported" old_cli h1 context export "$MACHINE/wall.json" --role viewer
  require "and imported" old_cli h1 context import wall "$MACHINE/wall.json"
  require "a registry runs on w5" registry_up h5
  require "and has an image" publish_large_image h5
  require "whose pull fails halfway" \
    with_cut_layer h5 refuses 1 'answered 416' old_cli h1 image pull "$large_image" --node w5
  require "and leaves a part of the layer" has_partial_layer h5
}

# These containers start only now, because upgrade.sh lets no earlier one be replaced.
with_old_managers() {
  require "a checkout is followed" follow_news
  require "a commit is pushed" push_settings
  check "an old pass deploys it" deploys_last_push old_cli
  require "a stack on w5 writes, and goes down" take_paused_down
  check "the old and the new worker verify each other's standby" for_both eventually 60 is_verified
}

with_mixed_managers() {
  local cli host
  require "$1: a commit is pushed" push_settings
  check "$1: a new pass deploys it" deploys_last_push new_cli
  for host in "${managers[@]}"; do
    for cli in old_cli new_cli; do
      check "$1: the viewer reads with $cli through $host, and changes nothing" \
        eventually 30 viewer_is_limited "$cli" "$host"
    done
  done
}

with_old_worker() {
  require "a commit is pushed" push_settings
  check "under new managers an old pass deploys it" deploys_last_push old_cli
  check "the shared paths keep their nodes" keeps_shared_paths
  check "the standbys are verified under new managers" for_both eventually 60 is_verified
}

with_new_workers() {
  check "w5 has kept the part of a layer" has_partial_layer h5
  check "and finishes that pull" eventually 30 new_cli h1 image pull "$large_image" --node w5
  check "with only the rest of the layer" eventually 10 sent_rest_of_layer h5
  check "the standbys are verified between new workers" for_both eventually 60 is_verified
}

after_upgrade() {
  local name
  check "the shared paths still have their nodes" keeps_shared_paths
  check "their stack is deployed again" deploy_shop new_cli
  for name in short long; do check "$name has its file" service_prints "shop_$name" 'cat /data/marker' "$name"; done
  check "the stack that was down comes up" compose_paused new_cli up -d --wait --wait-timeout 120
  check "with its earlier address" has_paused_address
  check "and its data" service_prints paused_app 'cat /data/rows' written
  require "a commit is pushed" push_settings
  check "a pass deploys it" deploys_last_push new_cli
}
