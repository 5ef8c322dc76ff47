#!/usr/bin/env bash
# install.sh PREFIX [DESTDIR]: installs bin/warren with its completions, man page, group and systemd units. Without DESTDIR it also
# installs the packages that a node lacks.
set -euo pipefail
cd "$(dirname "$0")/.."
prefix=$1 root=${2:-}
[ -x bin/warren ] || make --no-print-directory build
[ -n "$root" ] || scripts/dependencies.sh node

scripts/stage.sh bin/warren "$prefix" "$root" /etc/systemd/system
if [ -z "$root" ]; then
  getent group warren >/dev/null || groupadd --system warren
  [ ! -d /run/systemd/system ] || systemctl daemon-reload
fi
echo "Installed warren in $root$prefix. Next: warren cluster init --detach"
