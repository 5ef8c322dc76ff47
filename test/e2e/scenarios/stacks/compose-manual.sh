# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# A product's manual with "warren" for "docker", on two nodes: install a web application with PostgreSQL, create its
# administrator, dump and restore, copy a file out, stop and start, and upgrade.
use fleet probes
fleet_up h1 h2
API=h1
site=$FLEET/wiki root=$FLEET/image
mkdir -p "$site" "$root"
compose() { on h1 env -C "$site" "$WARREN" compose "$@"; }
shows() { equal "$(on h1 curl -fsS -m 10 h1:8000/cgi-bin/page | xargs)" "$1"; }

# Plain HTTP is for loopback only, so each host serves the same registry directory.
echo "{version: 0.1, storage: {filesystem: {rootdirectory: $FLEET/registry}}, http: {addr: '127.0.0.1:5000'}}" \
  >"$FLEET/registry.yaml"
for host in h1 h2; do
  on $host setsid -f docker-registry serve "$FLEET/registry.yaml" </dev/null >"$log/registry-$host" 2>&1
  eventually 30 on $host curl -fsS 127.0.0.1:5000/v2/
done

base=$(debian_image app)
tar -xOf "$base" "$(tar -tvf "$base" | sort -nk3 | awk 'END { print $NF }')" | tar -xzC "$root"
install -D /dev/stdin "$root/app/cgi-bin/page" <<'END'
#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
cat /app/version
psql -Atc 'select name from admins'
END
install /dev/stdin "$root/usr/bin/create-admin" <<'END'
#!/bin/sh
exec psql -qc "create table if not exists admins (name text primary key); insert into admins values ('$1')"
END
release() {
  echo "$1" >"$root/app/version"
  "$E2E/../../scripts/oci-image.sh" "$root" "$FLEET/wiki.tar" wiki:1 \
    '{"Cmd":["busybox","httpd","-f","-p","80","-h","/app"],"Env":["PATH=/usr/lib/postgresql/15/bin:/usr/bin:/bin"]}' &&
    on h1 "$E2E/helpers/push-image.sh" "$FLEET/wiki.tar" wiki
}
echo PASSWORD=s3cret >"$site/.env"
cat >"$site/compose.yaml" <<'END'
services:
  db:
    image: 127.0.0.1:5000/postgres
    restart: unless-stopped
    environment: {POSTGRES_PASSWORD: $PASSWORD}
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 2s, retries: 30}
  web:
    image: 127.0.0.1:5000/wiki
    restart: unless-stopped
    init: true
    scale: 2
    ports: ["8000:80"]
    environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: $PASSWORD}
    depends_on: {db: {condition: service_healthy}}
volumes:
  data:
END
check "the registry has PostgreSQL" on h1 "$E2E/helpers/push-image.sh" "$(debian_image postgres)" postgres
check "and the application" release v1
require "a cluster begins" starts h1 cluster init --node-id h1
token=$(api cluster join-token worker -q)
require "a worker joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$token"

echo "  -- installation"
check "up -d" compose up -d
check "run creates the administrator" compose run --rm web create-admin alice </dev/null
check "and returns a failure" refuses 1 'duplicate key' compose run --rm web create-admin alice </dev/null
check "the page has her" eventually 10 shows "v1 alice"
tasks=$(compose ps -q | sort)
check "stack deploy finds the same project" on h1 env -C "$site" "$WARREN" stack deploy
check "and replaces no task" equal "$(on h1 env -C "$site" "$WARREN" stack ps -q | sort)" "$tasks"

echo "  -- backup"
dump() { compose exec -T db pg_dump -U postgres </dev/null >"$site/dump.sql"; }
check "exec dumps the database" dump
check "down -v" compose down -v
check "up --wait" compose up --wait
check "begins empty" shows v1
check "exec restores it" compose exec -T db psql -U postgres -v ON_ERROR_STOP=1 <"$site/dump.sql"
check "the page has her again" shows "v1 alice"
check "cp copies a file out" compose cp db:/var/lib/postgresql/data/PG_VERSION .
check "with its content" equal "$(cat "$site/PG_VERSION")" 15

echo "  -- stop and start, while the tag moves"
check "there is a new release" release v2
check "stop" compose stop
check "nothing runs" equal "$(runs h1)$(runs h2)" ""
check "start" compose start
check "with the old version and the data" eventually 20 shows "v1 alice"

echo "  -- upgrade"
database=$(compose ps -q db)
check "pull" compose pull
check "changes nothing yet" shows "v1 alice"
check "up -d" compose up -d
check "takes the new version" shows "v2 alice"
check "with one digest on two nodes" \
  equal "$(running wiki_web '[map(.status.imageDigest), map(.nodeId) | unique | length] | join(" ")')" "1 2"
check "and leaves the database alone" equal "$(compose ps -q db)" "$database"
check "down" compose down
check "up -d" compose up -d
check "the data is still there" eventually 10 shows "v2 alice"
check "stack delete finds the name" says 'Stack deleted: wiki' on h1 env -C "$site" "$WARREN" stack delete
