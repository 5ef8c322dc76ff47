# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# What the scenarios of a full disk share: hosts whose data directory is a small loop disk, and a container that keeps
# filling it.
use alerts probes
API=h1

# make_disk HOST SIZE MKFS...: makes and mounts it.
make_disk() { truncate -s "$2" "$FLEET/$1.img" && "${@:3}" -q "$FLEET/$1.img" && mount_disk "$1"; }
mount_disk() { on "$1" mount -o loop "$FLEET/$1.img" /var/lib/warren; }
is_unmounted() { equal "$(losetup --associated "$FLEET/$1.img")" ''; }

# reboots HOST: cuts its power, and starts its daemon after the boot.
reboots() {
  fleet_power_off "$1"
  eventually 60 is_unmounted "$1" && fleet_boot "$1" && mount_disk "$1" && starts "$1" start
}

# Once /tmp/go exists in its container, each of these takes whatever becomes free.
fills_blocks='busybox dd if=/dev/zero bs=64k >>/tmp/debug.log'
fills_inodes='while echo >/tmp/session.$$((n += 1)); do :; done'
# write_app SCRIPT [KEYS]: the project app, whose service leak runs the script again and again.
write_app() {
  mkdir -p "$FLEET/app"
  cat >"$FLEET/app/compose.yaml" <<END
services:
  leak:
    image: web:demo
    restart: always
    stop_grace_period: 0s
    command:
      - sh
      - -c
      - >-
        echo leak has started;
        n=\$\$((\$\$(busybox date +%s) * 100000));
        while :; do if [ -e /tmp/go ]; then ($1) 2>/dev/null; fi; n=\$\$((n + 100000)); sleep 0.1; done
    ${2:-}
END
}
# project NAME ARGUMENTS...: `compose` for the project in that directory.
project() { api compose --project-directory "$FLEET/$1" -f "$FLEET/$1/compose.yaml" "${@:2}" </dev/null; }
start_filling() { project app exec -T leak sh -c 'echo >/tmp/go'; }
is_full() {
  says 'No space left' on "$1" sh -c '(head -c 2M /dev/zero >/var/lib/warren/probe); rm -f /var/lib/warren/probe'
}

disk_condition='.conditions[] | select(.kind == "disk-low" and .severity == "CONDITION_SEVERITY_CRITICAL")'
# blames TEXT: the critical condition names it as the largest item.
blames() { status_holds "[$disk_condition | .summary | contains(\"largest: $1\")] | any"; }

# follow_advice: runs the commands that the disk's condition prints, in their order.
follow_advice() {
  local commands command
  commands=$({ api status -o json || true; } |
    jq -r "[$disk_condition | select(.summary | contains(\"largest\"))][0].nextStep" | tee /dev/stderr |
    grep -o "'warren [^']*'" | tr -d "'")
  [ -n "$commands" ] || return 1
  while read -r command; do
    # shellcheck disable=SC2086 # words
    api ${command#warren } </dev/null || return 1
  done <<<"$commands"
}
