# shellcheck shell=bash disable=SC2016
# suite: test-all
# A whole server moves from Docker while a client writes: nginx, two applications with PostgreSQL, a shared volume, an
# unhealthy and a stopped service, and a plain container. After every failure, interruption, success and way back, the
# database that serves has each row that the client was told is stored.
use takeover
machine_boot
start_surroundings
unpack_docker
require "Docker runs" docker_start
load_images docker
for image in postgres nginx app; do docker_load "$(debian_image $image)" >/dev/null; done
mkdir -p "$MACHINE"/{proxy,blog,flags,site/cgi-bin}
install /dev/stdin "$MACHINE/site/cgi-bin/add" <<'END'
#!/bin/sh
psql -h db -U postgres -qc "insert into rows values ($QUERY_STRING)" >&2 && echo "$QUERY_STRING" >>/uploads/log &&
  printf 'Content-Type: text/plain\n\nstored\n'
END
cat >"$MACHINE/proxy/compose.yaml" <<'END'
services:
  nginx:
    image: nginx:debian
    restart: unless-stopped
    ports: ["8000:80"]
    volumes: [./site.conf:/etc/nginx/conf.d/site.conf:ro]
    networks: [web]
networks: {web: {name: web}}
END
echo 'server { listen 80; proxy_connect_timeout 1s; location /shop/ { proxy_pass http://shop-app-1:8000/cgi-bin/; }
  location /blog/ { proxy_pass http://blog-app-1:8000/cgi-bin/; } location / { proxy_pass http://notes; } }' \
  >"$MACHINE/proxy/site.conf"
cat >"$PROJECT/compose.yaml" <<'END'
services:
  db:
    image: postgres:debian
    restart: always
    environment: {POSTGRES_PASSWORD: s3cret}
    volumes: [rows:/var/lib/postgresql/data]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 1s, retries: 90}
  app:
    image: app:debian
    restart: always
    init: true
    environment: [PGPASSWORD=s3cret, API_KEY]
    depends_on: {db: {condition: service_healthy}}
    volumes: [../site:/app:ro, uploads:/uploads]
    networks: [default, web]
volumes:
  rows:
  uploads: {name: uploads}
networks: {web: {external: true}}
END
sed 's/{name: uploads}/{external: true}/' "$PROJECT/compose.yaml" >"$MACHINE/blog/compose.yaml"
# On Warren, whose host names have the service's, "side" holds the takeover back or fails it.
cat >"$MACHINE/blog/compose.override.yaml" <<'END'
services:
  side:
    image: box:1
    restart: "no"
    init: true
    command:
      - sh
      - -ec
      - if hostname | grep -q side; then while [ -e /flags/hold ]; do sleep 0.2; done; [ ! -e /flags/fail ]; fi; exec serve
    volumes: ["${HOME}/flags:/flags"]
    healthcheck: {test: wget -qO- 127.0.0.1, interval: 1s, retries: 600}
  sick: {image: "box:1", healthcheck: {test: [CMD, curl, localhost], interval: 1s, retries: 1}}
  old: {image: "box:1"}
END
docker_compose() { on_host env -C "$MACHINE/$1" API_KEY=from-the-shell docker-compose "${@:2}"; }
docker_compose proxy create 2>/dev/null
dock run -d --name notes --restart always --network web -v uploads:/www/uploads:ro -e 'PRICE=$5' box:1 >/dev/null
for name in shop blog; do
  check "Docker runs $name" docker_compose $name up -d
  dock exec $name-db-1 psql -U postgres -qc 'create table rows (n int)'
done
docker_compose blog stop old 2>/dev/null
check "and the proxy" docker_compose proxy up -d
dock run -d --name archiver --network none --restart always -v "$MACHINE/disk/docker/volumes:/source:ro" box:1 >/dev/null
require "Warren starts beside it" warren_start

# Each line of the file NAME.stored is a row that the application has acknowledged.
touch "$MACHINE"/{shop,blog}.stored
daemon client sh -c 'n=0; until [ -e ~/stop ]; do n=$((n + 1)); for name in shop blog; do
  [ "$(curl -sm 5 "192.0.2.1:8000/$name/add?$n")" != stored ] || echo $n >>~/$name.stored; done; sleep 0.5; done'
stored() { wc -l <"$MACHINE/$1.stored"; }
has_stored_more_than() { [ "$(stored "$1")" -gt "$2" ]; }
client_writes() {
  local name
  for name in shop blog; do eventually 120 has_stored_more_than $name "$(($(stored $name) + 1))" || return; done
}
# has_every_row COMMAND...: the command is Docker's, or Warren's.
has_every_row() {
  local name
  client_writes || return
  for name in shop blog; do
    sort "$MACHINE/$name.stored" >"$MACHINE/expected"
    "$@" exec $name-db-1 psql -U postgres -qAtc 'select n from rows' </dev/null | sort -u >"$MACHINE/rows"
    equal "$(comm -23 "$MACHINE/expected" "$MACHINE/rows")" '' || return
    "$@" exec notes cat /www/uploads/log </dev/null | sort -u >"$MACHINE/files"
    equal "$(comm -23 "$MACHINE/expected" "$MACHINE/files")" '' || return
  done
}
warren_docker() { on_host "$WARREN" docker "$@"; }
# shellcheck disable=SC2046 # one word for each id
docker_state() {
  dock inspect -f '{{.Name}} {{.State.Running}} {{.HostConfig.RestartPolicy.Name}}' $(dock ps -aq) | sort | xargs
}
as_before=$(docker_state)
is_back() { docker_is "$as_before" && has_no_service && has_no_volume && has_every_row dock; }
check "the client writes" client_writes

echo "  -- before anything changes"
check "a value from the owner's shell is missed, and not shown" \
  refuses 1 "shop-app-1 differs from the files in: variable API_KEY" takeover --all
for name in shop blog; do echo API_KEY=from-the-shell >"$MACHINE/$name/.env"; done
check "--from-docker names what has to come along" refuses 1 "together with blog, notes, proxy" \
  compose up -d --from-docker
takeover --all --dry-run >"$MACHINE/plan" 2>&1
for line in 'blog_sick, but not wait for it: it is unhealthy' 'leave blog_old stopped' 'notes/compose.yaml' \
  "archiver reads Docker's volumes"; do
  check "the plan says: $line" grep -F "$line" "$MACHINE/plan"
done
check "nothing has changed" is_back
check "and no file is written" test ! -e "$PROJECT/notes"

warren_takes_writes() { takeover_has_printed 'Service created: proxy_nginx' && client_writes; }

echo "  -- a service fails after Warren has taken writes"
touch "$MACHINE"/flags/{hold,fail}
start_takeover takeover shop
check "Warren serves" warren_takes_writes
rm "$MACHINE/flags/hold"
check "the takeover fails" takeover_ends_with 1 "Docker's containers run as before, with the data"
check "and Docker has every row" is_back

echo "  -- Ctrl-C, again and again"
mv "$MACHINE"/flags/{fail,hold}
start_takeover takeover shop
check "Warren serves" warren_takes_writes
signal_takeover TERM
for text in 'Undoing' "Warren's containers stopped" 'Copied back'; do
  takeover_has_printed "$text" && signal_takeover TERM
done
check "the way back is not interrupted" takeover_ends_with 130 "Docker's containers run as before"
check "and Docker has every row" is_back

echo "  -- a crash, and success"
start_takeover takeover shop
check "Warren serves" warren_takes_writes
signal_takeover KILL
check "the takeover is killed" takeover_ends_with 137 'Service created'
rm "$MACHINE/flags/hold"
check "one command moves the whole server" says 'Taken over from Docker: archiver' takeover --all
check "Warren has every row" has_every_row warren_docker
check "Docker runs nothing" equal "$(dock ps -q)" ''
check "the stopped service is stopped" \
  equal "$(on_host "$WARREN" service inspect blog_old -o json | jq '.. | .stopped? // empty' | sort -u)" true
check "the plain container is behind the proxy" equal "$(on_host curl -fsS 192.0.2.1:8000)" hello
check "with its variable" equal "$(warren_docker exec notes sh -c 'echo $PRICE' </dev/null)" '$5'
check "its file is private" equal "$(stat -c %a "$PROJECT/notes/compose.yaml")" 600
check "and deploys it unchanged" says unchanged on_host env -C "$PROJECT/notes" "$WARREN" compose up -d

echo "  -- the way back"
start_takeover takeover --undo blog
takeover_has_printed "Warren's containers stopped" && signal_takeover KILL
check "it is killed while it copies" takeover_ends_with 137 "Warren's containers stopped"
check "Docker's half-written volumes are not offered" refuses 1 'partly overwritten' takeover --undo shop --keep docker
check "the next run finishes it" says "run as before, with the data" takeover --undo --all
check "and Docker has every row" is_back

echo "  -- Docker's copy is started out of habit"
# nginx exits if it starts before the applications. From here on only the takeover can start it again.
sed -i 's/unless-stopped/"no"/' "$MACHINE/proxy/compose.yaml"
dock update --restart no proxy-nginx-1 >/dev/null
as_before=$(docker_state)
check "the server moves again" says 'Taken over from Docker' takeover proxy
check "Warren takes writes" client_writes
docker_compose shop up -d db 2>/dev/null
check "that is a condition" eventually 60 refuses 1 '"docker-copy-running"' on_host "$WARREN" status -o json
check "the way back asks whose data counts" refuses 1 'both sides may have new data' takeover --undo shop
check "while Warren serves" has_every_row warren_docker
check "and takes the answer" says 'the files that this replaced' takeover --undo shop --keep warren
check "Docker has every row" is_back
touch "$MACHINE/stop"
