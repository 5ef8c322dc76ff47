# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release
# The stacks in the fixtures of 0.2.0 and later, for record.sh and run.sh. `shop` is deployed on the worker (h2), and
# `notes` on the manager (h1), which runs no tasks.

has_stacks() { [ -d "$release/files/stacks" ]; }

# Stored specs hold absolute paths, so a host gets a /srv of its own that is the same in every run.
srv_directory() { (fleet_use "$1" && echo "$MACHINE/disk/srv"); }
mount_srv() { mkdir -p "$(srv_directory "$1")" && on "$1" mount --bind "$(srv_directory "$1")" /srv; }

# copy_projects DIRECTORY: a file's mode decides the mode of its config, so the umask of the clone must not show.
copy_projects() { mkdir -p "$1" && cp -r "$release"/files/stacks/* "$1" && chmod -R u=rwX,go=rX "$1"; }

# deploy HOST DIRECTORY OPTIONS...
deploy() { warren_on "$1" stack deploy -c "$2/compose.yaml" --timeout 2m "${@:3}"; }

# in_container SERVICE SCRIPT: needs no manager.
in_container() {
  c h2 tasks exec --exec-id "script-$RANDOM" "$(container_of "$1")" sh -ec "$2" </dev/null
}

# volume_has HOST VOLUME FILE TEXT
volume_has() { equal "$(warren_on "$1" volume export "$2" - | tar -xO "./$3")" "$4"; }

reaches_db_by_name() {
  equal "$(in_container shop_web 'busybox timeout 2 wget -qO- store/cgi-bin/whoami')" database
}

# shellcheck disable=SC2034 # for record.sh and run.sh
stack_views=(stacks secrets configs registries networks volumes)
view_stacks() { warren_on "$1" stack list -o json | jq 'INDEX(.name)'; }
view_secrets() { warren_on "$1" secret list -o json | jq 'INDEX(.name)'; }
view_networks() { warren_on "$1" network list -o json | jq 'INDEX(.name)'; }
view_volumes() { warren_on "$1" volume list -o json | jq 'INDEX(.name)'; }
view_registries() { warren_on "$1" registry list -o json; }

view_configs() {
  local name
  warren_on "$1" config list -o json | jq -c '.[]' | while read -r config; do
    name=$(jq -r .name <<<"$config")
    jq --rawfile content <(warren_on "$1" config inspect "$name" --content) '. + {$content}' <<<"$config"
  done | jq -s 'INDEX(.name)'
}

# files_in SERVICE PATH...: the owner, mode and content of each file and link that its container has there.
files_in() {
  # shellcheck disable=SC2016 # the container's shell expands it
  in_container "$1" "for path in \$(busybox find ${*:2} ! -type d | busybox sort); do"'
    echo "$(busybox stat -c "%N %u:%g %a" "$path") $(cat "$path")"
  done' | jq -Rn --arg service "$1" '{($service): [inputs]}'
}
view_files() {
  {
    files_in shop_db /data /cache
    files_in shop_web /site /uploads /archive /run/secrets /etc/shop.conf
    files_in notes_app /pages /ledger /run/secrets
  } | jq -s add
}
