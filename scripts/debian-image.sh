#!/usr/bin/env bash
# debian-image.sh postgres|postgres17|patroni|redis|nginx|prometheus|rsyslog|app OUT.tar: makes the image
# NAME:debian from the packages of this machine's Debian mirror, without a registry. Each behaves like the official image
# as far as the demo and the tests need. postgres-conda-VERSION has conda-forge's server instead. Needs root and
# mmdebstrap.
set -euo pipefail
kind=$1 out=$2
suite=bookworm major=15 conda=''
case $kind in
  postgres17) kind=postgres suite=trixie major=17 ;;
  rsyslog) suite=trixie ;;
  postgres-conda-*) conda=${kind##*-} kind=postgres major=${conda%%.*} ;;
esac
root=$(mktemp -d)
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"

# extract PACKAGES: with their dependencies and a shell, and without running their installation scripts.
extract() {
  local mirror name
  # shellcheck disable=SC2016 # a format of apt
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  mmdebstrap --quiet --variant=extract --include="dash,coreutils,util-linux,$1" "$suite" "$root" \
    "${mirror:-http://deb.debian.org/debian}"
  # From Debian 13 on, no package that is extracted here has these links.
  for name in bin lib lib64; do [ -e "$root/$name" ] || ln -s "usr/$name" "$root/$name"; done
  rm -rf "$root"/usr/share/{doc,man,locale,i18n} "$root"/var/{cache,lib}/apt "$root"/usr/lib/*/{libLLVM*,libz3*,perl*}
  install -d -m 1777 "$root/tmp"
  mkdir -p "$root/usr/local/bin" "$root/run"
  printf 'root:x:0:0::/root:/bin/sh\n%s:x:999:999::/:/bin/sh\n' "$kind" >"$root/etc/passwd"
  printf 'root:x:0:\n%s:x:999:\n' "$kind" >"$root/etc/group"
}
entrypoint() { install -m 755 /dev/stdin "$root/usr/local/bin/entrypoint"; }

case $kind in
  postgres)
    programs=/usr/lib/postgresql/$major/bin volume=/var/lib/postgresql/data data=/var/lib/postgresql/data
    [ "$major" -lt 18 ] || volume=/var/lib/postgresql data=/var/lib/postgresql/$major/docker
    if [ -n "$conda" ]; then
      extract libc-bin
      micromamba create -q -y -p "$root/opt/postgres" --relocate-prefix /opt/postgres --always-copy -c conda-forge \
        "postgresql=$conda"
      programs=/opt/postgres/bin
    else
      extract "postgresql-$major,sqlite3"
    fi
    install -d -o 999 -g 999 -m 1777 "$root$volume" "$root/run/postgresql"
    ln -sfn /run "$root/var/run"
    entrypoint <<'END'
#!/bin/sh
set -eu
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  [ -z "${POSTGRES_PASSWORD_FILE:-}" ] || export POSTGRES_PASSWORD="$(cat "$POSTGRES_PASSWORD_FILE")"
  [ -z "${POSTGRES_USER_FILE:-}" ] || export POSTGRES_USER="$(cat "$POSTGRES_USER_FILE")"
  mkdir -p "$PGDATA"
  chown -R postgres: "$PGDATA"
  chmod 700 "$PGDATA"
  exec setpriv --reuid postgres --regid postgres --clear-groups "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  [ -n "${POSTGRES_PASSWORD:-}" ] || { echo "error: a new database needs POSTGRES_PASSWORD" >&2 && exit 1; }
  printf %s "$POSTGRES_PASSWORD" >/tmp/password
  initdb --pwfile /tmp/password --username "${POSTGRES_USER:-postgres}" ${POSTGRES_INITDB_ARGS:-}
  rm /tmp/password
  echo 'host all all all md5' >>"$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
  # The image has no LLVM. Older servers lack this setting.
  ! postgres -C jit >/dev/null 2>&1 || echo 'jit = off' >>"$PGDATA/postgresql.conf"
  if [ -d /docker-entrypoint-initdb.d ]; then
    pg_ctl start --options "-c listen_addresses=''"
    for script in /docker-entrypoint-initdb.d/*.sql; do psql -v ON_ERROR_STOP=1 -f "$script"; done
    pg_ctl stop
  fi
fi
exec "$@"
END
    config='"Entrypoint":["entrypoint"],"Cmd":["postgres"],"StopSignal":"SIGINT","Volumes":{"'$volume'":{}},
      "Env":["PATH='$programs':/usr/local/bin:/usr/bin:/bin","PGDATA='$data'"]'
    ;;
  patroni)
    extract patroni,python3-etcd,etcd-server,postgresql-15
    install -d -o 999 -g 999 "$root/data"
    config='"User":"patroni","Env":["PATH=/usr/lib/postgresql/15/bin:/usr/bin:/bin"]'
    ;;
  redis)
    extract redis-server
    install -d -o 999 -g 999 "$root/data"
    config='"Cmd":["redis-server","--protected-mode","no"],"WorkingDir":"/data","Volumes":{"/data":{}}'
    ;;
  nginx)
    extract nginx
    mkdir -p "$root"/var/{lib,log}/nginx
    echo 'user nginx; events {} http { access_log off; include /etc/nginx/conf.d/*.conf; }' >"$root/etc/nginx/nginx.conf"
    config='"Cmd":["nginx","-e","stderr","-g","daemon off;"],"StopSignal":"SIGQUIT"'
    ;;
  prometheus)
    extract prometheus
    install -d -o 999 -g 999 "$root/prometheus"
    config='"Entrypoint":["prometheus"],"User":"prometheus","Volumes":{"/prometheus":{}},
      "Cmd":["--config.file=/etc/prometheus/prometheus.yml","--storage.tsdb.path=/prometheus"]'
    ;;
  rsyslog)
    extract rsyslog-docker
    config='"Env":["PATH=/usr/sbin:/usr/bin"]'
    ;;
  app)
    extract busybox,postgresql-client-15,redis-tools
    config='"Cmd":["busybox","httpd","-f","-p","8000","-h","/app"],"Env":["PATH=/usr/lib/postgresql/15/bin:/usr/bin:/bin"]'
    ;;
  *)
    echo "error: there is no image '$kind'; see the top of $0" >&2
    exit 2
    ;;
esac
"$(dirname "$0")/oci-image.sh" "$root" "$out.part" "$kind:debian" "{$config}"
mv "$out.part" "$out"
