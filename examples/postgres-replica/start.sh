#!/bin/sh
# Starts one of the two servers. With an empty volume it becomes the replica of the other, unless CREATE is set.
set -eu
PGPASSWORD=$(cat /run/secrets/db-password)
export PGPASSWORD PGUSER=postgres PGCONNECT_TIMEOUT=5 PGDATA=/var/lib/postgresql/data/db

is_peer_primary() { [ "$(psql --host "$PEER" -Atc 'select pg_is_in_recovery()' 2>/dev/null)" = f ]; }

if [ ! -d "$PGDATA" ]; then
  # The directory gets its name only when it is complete.
  new=$PGDATA.new
  rm -rf "$new"
  if [ -n "${CREATE:-}" ] && ! is_peer_primary; then
    initdb --pgdata "$new" --pwfile /run/secrets/db-password --auth-local trust --auth-host scram-sha-256
    printf 'host %s all all scram-sha-256\n' all replication >>"$new/pg_hba.conf"
    printf '%s\n' "listen_addresses = '*'" "synchronous_standby_names = 'one, two'" "wal_keep_size = 1GB" \
      >>"$new/postgresql.conf"
  else
    until is_peer_primary; do echo "waiting for the primary on $PEER" && sleep 2; done
    pg_basebackup --host "$PEER" --pgdata "$new" --write-recovery-conf --checkpoint fast
  fi
  mv "$new" "$PGDATA"
elif [ ! -e "$PGDATA/standby.signal" ] && is_peer_primary; then
  echo "error: $PEER is a primary too; delete the service and the volume of the former one, and deploy again" >&2
  exit 1
fi
exec postgres -c "cluster_name=$NAME"
