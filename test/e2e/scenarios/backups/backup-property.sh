# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A random file of a repository is damaged. After Warren's advice, plain restic restores all that it did before,
# and each backup that is called saved restores whole.
# Each seed runs with the packaged and with the current restic. See damage-property.py.
use data backup-servers
: "${DAMAGE_SEEDS:=12}"
# Several hosts for each version, because restic 0.14 waits a minute for a missing file.
: "${DAMAGE_HOSTS:=2}"
mapfile -t hosts < <(seq -f 'old%g' "$DAMAGE_HOSTS" && seq -f 'new%g' "$DAMAGE_HOSTS")
fleet_up "${hosts[@]}"
backup_password

site_up() {
  local API=$1
  starts "$1" cluster init --node-id "$1" && load_image "$1" && create db --mount rows:/rows
}
declare -A pids
for host in "${hosts[@]}"; do
  [[ $host == old* ]] || require "$host has the current restic" use_current_restic "$host"
  require "a cluster on $host" site_up "$host"
done
for host in "${hosts[@]}"; do
  # shellcheck disable=SC2046 # words
  on "$host" "$E2E/helpers/damage-property.py" "$WARREN" "$(on "$host" sh -c 'echo /var/lib/warren/volumes/*/data')" \
    "$FLEET/$host.repository" "$FLEET/password" \
    $(seq $((SEED + ${host:3} - 1)) "$DAMAGE_HOSTS" $((SEED + DAMAGE_SEEDS - 1))) >"$log/$host.seeds" 2>&1 &
  pids[$host]=$!
done
holds_on() { wait "${pids[$1]}" || { tail -20 "$log/$1.seeds" && return 1; }; }
for host in "${hosts[@]}"; do check "nothing is lost on $host" holds_on "$host"; done
check "every seed has run" equal "$(cat "$log"/*.seeds | grep -c '^seed ')" $((2 * DAMAGE_SEEDS))
