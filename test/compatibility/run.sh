#!/usr/bin/env bash
# run.sh BINARY [VERSION]: checks that BINARY opens what each release wrote, and offers what the newest one offered.
# Without a VERSION it opens the manager of each release, but runs only some of the clusters.
# Uses only the files in releases/. Needs root.
set -euo pipefail
COMPATIBILITY=$(cd "$(dirname "$0")" && pwd)
WARREN=$(readlink -f "${1:?usage: run.sh BINARY [VERSION]}")
# shellcheck source=test/compatibility/harness.sh
source "$COMPATIBILITY/harness.sh"
# shellcheck source=test/compatibility/fixtures.sh
source "$COMPATIBILITY/fixtures.sh"
# shellcheck source=test/compatibility/images.sh
source "$COMPATIBILITY/images.sh"
# shellcheck source=test/compatibility/stacks.sh
source "$COMPATIBILITY/stacks.sh"
# shellcheck source=test/compatibility/access.sh
source "$COMPATIBILITY/access.sh"
# shellcheck source=test/compatibility/logins.sh
source "$COMPATIBILITY/logins.sh"
# shellcheck source=test/compatibility/takeover.sh
source "$COMPATIBILITY/takeover.sh"
# shellcheck source=test/compatibility/site.sh
source "$COMPATIBILITY/site.sh"
# shellcheck source=test/compatibility/check-site.sh
source "$COMPATIBILITY/check-site.sh"
# shellcheck source=test/compatibility/server.sh
source "$COMPATIBILITY/server.sh"
# shellcheck source=test/compatibility/check-server.sh
source "$COMPATIBILITY/check-server.sh"
# shellcheck source=test/compatibility/histories.sh
source "$COMPATIBILITY/histories.sh"
# shellcheck source=test/compatibility/restored.sh
source "$COMPATIBILITY/restored.sh"
# shellcheck source=test/compatibility/following.sh
source "$COMPATIBILITY/following.sh"
# shellcheck source=test/compatibility/downloads.sh
source "$COMPATIBILITY/downloads.sh"
# shellcheck source=test/compatibility/shared-paths.sh
source "$COMPATIBILITY/shared-paths.sh"
# shellcheck source=test/compatibility/office.sh
source "$COMPATIBILITY/office.sh"
# shellcheck source=test/compatibility/depot.sh
source "$COMPATIBILITY/depot.sh"
# shellcheck source=test/compatibility/swarm.sh
source "$COMPATIBILITY/swarm.sh"
# shellcheck source=test/compatibility/stopped-site.sh
source "$COMPATIBILITY/stopped-site.sh"

# Only the newest release has a recorded surface.
has_surface() { [ -d "$release/surface" ]; }

# still_offers NAME COMMAND...: it prints each line of surface/NAME.txt, except those in removed.txt.
still_offers() {
  "${@:2}" >"$MACHINE/offered" || return 1
  cat "$COMPATIBILITY/removed.txt" >>"$MACHINE/offered"
  lacks_nothing "$release/surface/$1.txt" "$MACHINE/offered"
}

# matches NAME COMMAND...: its JSON output contains everything in expected/NAME.json.
matches() {
  local filter=.
  # A service is stored once more when it gets its virtual IP, and a task or a volume when its data gets its records.
  [[ ! $1 =~ ^(services|revisions|tasks|volumes)$ ]] || filter='del(.[].meta | .version, .updatedAt)'
  [ "$1" != manager ] || filter='del(.description.featureLevel)'
  # Before 0.9.0, a file's standby without the key was manual. No such recorded file has the key.
  [ "$1" != compose ] || is_at_least 0.9.0 ||
    filter='del(.. | objects | .failover | select(. == "FAILOVER_MODE_MANUAL"))'
  # Since 0.9.0, no copies are made while a log streams.
  filter+=' | del(.. | objects | .keepsInterval)'
  # h5 has the restored backup, in which a schedule goes on from the time of the restore.
  [ "$*" != 'services view_services h5' ] || filter+=' | del(.[].scheduleState.since)'
  "${@:2}" | "$COMPATIBILITY/contains.py" <(jq "$filter" "$release/expected/$1.json")
}

unpack() { mkdir -p "$2" && tar -xzf "$release/fixtures/$1.tar.gz" -C "$2"; }

# keeps_settings HOST ARCHIVE: the daemon did not drop or change a stored setting.
keeps_settings() {
  "$COMPATIBILITY/contains.py" <(tar -xzOf "$release/fixtures/$2.tar.gz" ./settings.json) \
    <"$(data_directory "$1")/settings.json"
}

serves_published_port() { on h2 curl -fsS --noproxy '*' --max-time 2 http://h2:8001/ | grep 'Hello from Warren'; }

# The manager knows the process of each container that the worker started from its journal.
reports_containers() {
  equal "$(warren_on h1 task list -o json |
    jq -r '.[].status | select(.state == "TASK_STATE_RUNNING") | "\(.containerId) \(.pid)"' | sort)" "$(runs h2)"
}

has_old_log() { warren_on h1 service logs job | grep 'out of luck'; }

# reaches_cluster HOST OPTIONS...: a command with these options reaches the recorded cluster.
reaches_cluster() {
  holds ".clusterId == $(jq .clusterId "$release/expected/cluster.json")" warren_on "$1" cluster info "${@:2}"
}

refuses_revoked_context() { refuses 7 revoked warren_on h3 service list --context former; }

refuses_rotated_token() {
  # shellcheck disable=SC2046 # words
  refuses 7 token on h4 timeout 30 $(program_on h4) worker start --manager h1:8181 --node-id w4 \
    --token "$(cat "$release/fixtures/rotated-token")"
}

task_states() {
  warren_on h1 task list --all -o json | jq -c 'sort_by(.id)[] | [.id, .desiredState, .status.attempt, .status.pid]'
}

# is_unchanged STACK HOST DIRECTORY OPTIONS...: the deploy reports each service as unchanged, and no other change.
is_unchanged() {
  local report
  report=$(deploy "${@:2}" "$1") || return 1
  equal "$(sort <<<"$report")" \
    "$(jq -r ".$1.services[] | \"✓ Service unchanged: \(.)\"" "$release/expected/stacks.json" | sort)"
}

# updates_only SERVICES HOST DIRECTORY OPTIONS...
updates_only() {
  local report
  report=$(deploy "${@:2}" "${3##*/}") || return 1
  equal "$(sed '/Service unchanged/d; s/^✓ Service updated: //' <<<"$report" | sort | xargs)" "$1"
}

# No task of the fixtures uses these, so their values come from the manager's store and not from the worker's journal.
delivers_stored_values() {
  warren_on h1 service create reader --image web:demo --secret api-key --config motd,target=/motd \
    --constraint node.id==w2 --stop-timeout 0s --timeout 1m &&
    equal "$(in_container reader 'cat /motd /run/secrets/api-key')" $'grüß dich\nmemory-only'
}

# has_all_but PREFIX NOUN: the list has what was recorded, except the names that begin with the prefix.
has_all_but() {
  holds "map(.name) | sort == $(jq -c "keys | map(select(startswith(\"$1\") | not))" "$release/expected/$2s.json")" \
    warren_on h1 "$2" list
}

check_surface() {
  local list=$COMPATIBILITY/surface.py
  check "every command, alias and flag exists" still_offers commands "$list" commands "$WARREN"
  check "every RPC, message, field and enum value exists" still_offers api "$list" api "$ROOT/api/proto"
}

# check_metrics SURFACE HOST PORT
check_metrics() {
  has_surface || return 0
  check "every metric of $2 exists, with its type and labels" eventually 20 still_offers "$1" metric_names "$2" "$3"
}

check_offline_worker() {
  unpack worker "$(data_directory h2)"
  if has_stacks; then unpack srv "$(srv_directory h2)" && mount_srv h2; fi
  require "containerd starts" start_containerd h2
  if has_takeover; then require "the image of the takeover is imported" import_wiki_image; fi
  launches h2 start
  check "the worker starts the tasks of its journal without a manager" eventually 60 matches containers view_containers
  check "a container has its recorded settings" matches process view_process "$(container_of web)"
  check "its published port answers" eventually 30 serves_published_port
  check "the worker keeps its settings" keeps_settings h2 worker
  has_stacks || return 0
  check "volumes, paths, secrets and configs have their recorded files" matches files view_files
  check "a stack's service reaches another by name" eventually 30 reaches_db_by_name
}

check_manager() {
  local view
  unpack manager "$(data_directory h1)"
  require "the manager starts" starts h1 start
  for view in services revisions tasks worker manager cluster "${later_views[@]}"; do
    check "the manager has the recorded $view" matches "$view" "view_$view" h1
  done
  if is_at_least 0.4.0; then check "its event log has the recorded events" matches events view_events h1; fi
  check "the manager keeps its settings" keeps_settings h1 manager
}

# A dry run mostly waits, so they run at the same time.
check_files() {
  local file name
  local -A dry_runs
  for file in "$release"/files/*.yaml; do
    name=$(basename "$file" .yaml)
    view_file h1 "$file" >"$log/$name.json" 2>"$log/$name.log" &
    dry_runs[$name]=$!
  done
  for name in "${!dry_runs[@]}"; do
    check "every key in $name.yaml has its recorded effect" has_recorded_effect "$name" "${dry_runs[$name]}"
  done
}

# has_recorded_effect NAME PID
has_recorded_effect() { wait "$2" && matches "$1" cat "$log/$1.json"; }

check_contexts() {
  rm -rf "$XDG_CONFIG_HOME"
  unpack config "$XDG_CONFIG_HOME"
  check "imported contexts are listed" matches contexts view_contexts h3
  check "an imported context connects" reaches_cluster h3 --context shop
  check "a revoked context is refused" refuses_revoked_context
  install -m 600 "$release/fixtures/context.json" "$MACHINE/context.json"
  check "an exported context is imported" warren_on h3 context import again "$MACHINE/context.json"
  check "and connects" reaches_cluster h3 --context again
}

# h5 has no link, so the restored cluster cannot meet the original.
check_backup() {
  local view
  check "the backup is restored" \
    warren_on h5 cluster restore "$release/fixtures/backup" --node-id m5 --manager-only --node-down 1h --force
  check "the restored manager starts" starts h5 start
  for view in services revisions tasks worker "${later_views[@]}"; do
    check "it has the recorded $view" matches "$view" "view_$view" h5
  done
  check "it accepts the context" reaches_cluster h5 --context shop --manager h5:8080
  # The plan compares the secret's value, so it needs the backup's sealing keys.
  if has_stacks; then
    check "it plans no change for a stack" holds '.changes // [] == []' deploy h5 "$MACHINE/checkout/shop" shop --dry-run
  fi
  if has_logins; then check_logins h5; fi
  fleet_power_off h5
}

check_reconnected_worker() {
  local identity='[.keys, .labels, .meta.createdAt]'
  check "the worker reconnects and reports its containers" eventually 60 reports_containers
  check "it has its recorded identity and labels" \
    holds "$identity == $(jq -c "$identity" "$release/expected/worker.json")" warren_on h1 node inspect w2
  check "the staged rollout is still staged" \
    holds '.rollout.state == "ROLLOUT_STATE_STAGED"' warren_on h1 service inspect canary
  check "the log of an ended task is readable" has_old_log
  check "no container was restarted" still_run h2 "$1"
}

is_0_2_0() { [ "${release##*/}" = 0.2.0 ]; }

# ./site is now the path itself, with its own mode. In 0.2.0 it was a copy.
view_redeployed_files() {
  if is_0_2_0; then view_files | sed 's|/site/index.html 0:0 644|/site/index.html 0:0 444|'; else view_files; fi
}

check_first_deploy_of_0_2_0() {
  check "a stack that was only a label has one deploy" holds 'length == 1' warren_on h1 stack history shop
  check "the first deploy gives the servers Compose's life cycle and live paths, and leaves the job alone" \
    updates_only 'shop_db shop_web' h2 /srv/shop --context shop
  check "also in the other stack" updates_only notes_app h1 "$MACHINE/checkout/notes"
}

# shop_web_has VARIABLE PASSWORD
shop_web_has() {
  # shellcheck disable=SC2016 # the container's shell expands it
  equal "$(m1 service exec shop_web -- sh -c 'echo "${RELEASE:-unset} $(cat /run/secrets/password)"' </dev/null)" "$*"
}

# A stack of 0.2.0 has no history, so its first deploy is made from its stored objects.
check_adopted_deploy() {
  local changed=$MACHINE/changed/shop
  copy_projects "${changed%/*}"
  echo changed >"$changed/password"
  sed -i 's/^  web:$/&\n    environment: {RELEASE: next}/' "$changed/compose.yaml"
  check "a deploy changes a variable and a secret" deploy h1 "$changed" shop
  check "which the container has" shop_web_has next changed
  check "the stack is rolled back to what 0.2.0 deployed" m1 stack rollback shop --to 1 --timeout 2m
  check "with its environment and secret" shop_web_has unset "$(<"$release/files/stacks/shop/password")"
  check "and its data" volume_has h1 shop_data tables/orders 42
}

# The bridge of this worker overlaps the cluster's range, so the scenario old-containers checks the names of services.
check_services_of_0_1_0() {
  check "a service from before the cluster network has an address in it" holds .virtualIp m1 service inspect canary
  check "and is updated" m1 service update canary --force --strategy rolling --timeout 2m
}

# The spec has the inode of ./site, which the unpacked directory has only by chance.
check_first_deploy() {
  local recorded updated=shop_web
  check "the first deploy from elsewhere changes nothing" is_unchanged shop h1 "$MACHINE/checkout/shop"
  check "and restarts nothing" still_run h2 "$1"
  recorded=$(jq -er '.shop_web.spec.task.container.options.livePaths[0].inode' "$release/expected/services.json")
  [ "$(on h2 stat -c %i /srv/shop/site)" != "$recorded" ] || updated=''
  check "on the worker it updates only the service whose directory was replaced" \
    updates_only "$updated" h2 /srv/shop --context shop
}

# No task has mounted /srv/spool, so 0.2.0 stored nothing that its record could be made from.
path_records() {
  local records='["/srv/ledger", "w2", true, ["notes_app"]], ["/srv/shop/uploads", "w2", true, ["shop_web"]]'
  is_0_2_0 || records+=', ["/srv/spool", "w2", null, ["options"]]'
  echo "[$records]"
}

check_redeploys() {
  local before containers
  check "pins and paths have their records" \
    holds "map(select(.path) | [.path, .nodeId, .hasData, .services]) | sort == $(path_records)" \
    warren_on h1 volume list
  check "so has the copy of a relative path" \
    holds '.origin.path == "./pages"' warren_on h1 volume inspect notes_pages-15718756
  check "nothing was restarted before a deploy" still_run h2 "$1"
  if is_0_2_0; then check_first_deploy_of_0_2_0; else check_first_deploy "$1"; fi
  before=$(task_states)
  containers=$(runs h2)
  check "a stack from the worker is unchanged when deployed there" is_unchanged shop h2 /srv/shop --context shop
  check "and when deployed from elsewhere" is_unchanged shop h1 "$MACHINE/checkout/shop" --prune
  check "a stack from elsewhere is unchanged when deployed there" is_unchanged notes h1 "$MACHINE/checkout/notes"
  check "and when deployed on the worker" is_unchanged notes h2 /srv/notes --context shop
  check "no task was touched" equal "$(task_states)" "$before"
  check "no container was restarted" still_run h2 "$containers"
  check "the job did not run again, and no file changed" matches files view_redeployed_files
}

check_stack_deletion() {
  local noun kept='"archive", "media", "notes_pages-15718756"'
  ! has_takeover || kept+=', "wiki_articles"'
  check "a new task gets a stored secret and config" delivers_stored_values
  check "a stack is deleted" warren_on h1 stack delete shop --volumes
  for noun in stack network secret config; do
    check "only its own are gone from the list of ${noun}s" has_all_but shop "$noun"
  done
  check "only its own volumes are gone, and the records of paths stay" \
    holds 'map(.path // .name) | sort ==
      ('"$(path_records)"' | map(first)) + ['"$kept"']' warren_on h1 volume list
  check "its volume comes back from the trash" warren_on h1 volume undelete shop_data
  check "its path on the worker is kept" grep -x uploaded "$(srv_directory h2)/shop/uploads/second"
}

check_tokens_and_metrics() {
  check "a rotated token is refused" refuses_rotated_token
  check "the worker token admits a worker" starts h4 worker start --manager h1:8181 --node-id w4 \
    --token "$(cat "$release/fixtures/worker-token")"
  check "the manager token admits a manager" starts h3 manager join --leader h1:8181 --node-id m3 --manager-only \
    --token "$(cat "$release/fixtures/manager-token")"
  check_metrics metrics h1 9191
}

check_first_cluster() {
  local containers
  fleet_up h1 h2 h3 h4 h5
  fleet_cut h2
  fleet_cut h5
  set_clock "$(cat "$release/fixtures/time")"
  check_offline_worker
  containers=$(runs h2 || true)
  check_manager
  check_files
  # The worker's retry delay passes during the next checks.
  fleet_heal h2
  if has_logins; then check_logins h1; fi
  check_contexts
  check_backup
  check_reconnected_worker "$containers"
  if has_stacks; then
    check_redeploys "$containers"
    check_metrics worker-metrics h2 9090
    if is_0_2_0; then check_adopted_deploy; fi
    check_stack_deletion
  elif $checks_all; then
    check_services_of_0_1_0
  fi
  if has_takeover; then check_takeover; fi
  if is_at_least 0.4.0; then
    check_roles
    check_later_records
  fi
  if has_logins && $checks_all; then check_login_acts; fi
  check_tokens_and_metrics
  fleet_down
}

check_manager_alone() {
  fleet_up h1
  set_clock "$(cat "$release/fixtures/time")"
  check_manager
  fleet_down
}

checks_all=false
[ -z "${2:-}" ] || checks_all=true
mapfile -t releases < <(printf '%s\n' "$COMPATIBILITY"/releases/* | sort -V)
if $checks_all; then releases=("$COMPATIBILITY/releases/$2"); fi
for release in "${releases[@]}"; do
  section "compatibility with ${release##*/}"
  later_views=()
  if has_stacks; then
    later_views=("${stack_views[@]}")
    rm -rf "$MACHINE/checkout"
    copy_projects "$MACHINE/checkout"
  fi
  if is_at_least 0.4.0; then later_views+=("${access_views[@]}"); fi
  if has_surface; then check_surface; fi
  if ! can_run_images; then
    echo "  SKIP  only the manager of ${release##*/} is tested: the images of its clusters are for amd64"
    check_manager_alone
    continue
  fi
  if pins_images; then unpack images "$pinned_images"; fi
  # The oldest release passes through every migration, and the newest has every kind of state.
  case $release in
    "${releases[0]}" | "${releases[-1]}") check_first_cluster ;;
    *) check_manager_alone ;;
  esac
done
if [ "${2:-0.3.0}" = 0.3.0 ]; then
  release=$COMPATIBILITY/releases/0.3.0
  check_stopped_site
fi
release=${releases[-1]}
can_run_images || exit 0
if has_site; then check_site; fi
if has_server; then check_server; fi
if has_restored && $checks_all; then check_restored; fi
if has_office && $checks_all; then check_office; fi
if has_depot && $checks_all; then check_depot; fi
if has_swarm && $checks_all; then check_swarm; fi
