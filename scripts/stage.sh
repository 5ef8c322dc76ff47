#!/usr/bin/env bash
# stage.sh BINARY PREFIX ROOT UNITS: writes the binary, its completions, its man page, the examples and the group under
# ROOT/PREFIX, and systemd's units into ROOT/UNITS. RUNNABLE runs a binary of another architecture.
set -euo pipefail
binary=$1 prefix=$2 tree=$3$2 units=$3$4
runnable=${RUNNABLE:-$binary}
source_root=$(dirname "$0")/..

# Replaced in one step, because containers start this file as their log driver.
install -D -m 0755 "$binary" "$tree/bin/warren.new"
mv "$tree/bin/warren.new" "$tree/bin/warren"
zsh=site-functions
[ "$prefix" != /usr ] || zsh=vendor-completions
for shell in bash:bash-completion/completions/warren "zsh:zsh/$zsh/_warren" fish:fish/vendor_completions.d/warren.fish; do
  "$runnable" --generate-completion-script "${shell%%:*}" | sed '1{/^#!/d}' |
    install -D -m 0644 /dev/stdin "$tree/share/${shell#*:}"
done
"$source_root/scripts/manual.py" "$runnable" | install -D -m 0644 /dev/stdin "$tree/share/man/man1/warren.1"
install -D -m 0644 "$source_root/packaging/warren.sysusers" "$tree/lib/sysusers.d/warren.conf"
for example in app collector runner traefik; do
  install -D -m 0644 -t "$tree/share/warren/examples/$example" "$source_root/examples/$example/compose.yaml"
done
replica=examples/postgres-replica
install -D -m 0644 -t "$tree/share/warren/$replica" "$source_root/$replica/compose.yaml"
install -m 0755 -t "$tree/share/warren/$replica" "$source_root/$replica/start.sh"
guestbook=examples/guestbook
install -D -m 0644 -t "$tree/share/warren/$guestbook" "$source_root/$guestbook"/{compose.yaml,Dockerfile,schema.sql}
install -m 0755 -t "$tree/share/warren/$guestbook" "$source_root/$guestbook/index.cgi"
for unit in warren.service warren-follow@.{service,timer}; do
  sed "s|@PREFIX@|$prefix|g" "$source_root/packaging/$unit" | install -D -m 0644 /dev/stdin "$units/$unit"
done
