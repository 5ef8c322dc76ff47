# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# Stacks on a manager that runs no tasks and two workers: names, secrets, relative paths, options, jobs, pruning and deletion.
use fleet probes
fleet_up h1 h2 h3
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
check "the forms are planned as Compose reads them, without a worker" on h1 python3 "$E2E/../compose/corpus.py" "$WARREN" "$E2E/../compose/forms"
token=$(api cluster join-token worker -q)
require "h2 joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$token"
load_image h2 >/dev/null

project=$MACHINE/blog
mkdir -p "$project"/{site/empty,uploads}
echo one >"$project/site/index.html"
echo seed >"$project/uploads/first"
echo setting >"$project/app.conf"
printf hunter2 >"$project/password"
printf 'WORD=#hash\r\n' >"$project/.env"
cat >"$project/compose.yaml" <<'END'
x-base: &base
  image: web:demo
  stop_grace_period: 0s
services:
  web:
    <<: *base
    ports: ["80"]
    links: ["db:database"]
    secrets: [password]
    environment: {WORD: $WORD, SLOT: "{{.Task.Slot}}", OTHER: "{{.Other}}"}
    volumes: ["./site:/site:ro"]
    depends_on: {migrate: {condition: service_completed_successfully}}
    deploy: {replicas: 2, update_config: {monitor: 0s, parallelism: 0}}
  migrate:
    <<: *base
    command: sh -c "sleep 1; echo ${STEP:-1} >>/data/steps; exit ${STATUS:-0}"
    volumes: ["data:/data"]
    restart: "no"
    deploy: {update_config: {monitor: 0s}}
  db:
    <<: *base
    container_name: store
    hostname: keeper
    volumes: ["data:/data", "./uploads:/uploads", "./app.conf:/etc/app.conf", "./new:/new"]
    sysctls: {net.core.somaxconn: 777}
    extra_hosts: ["legacy:192.0.2.9"]
    dns_search: example.test
    group_add: [4242]
    shm_size: 8m
    tty: true
  sidecar:
    <<: *base
    command: sleep 600
    network_mode: service:db
    privileged: true
    pid: host
  debug:
    <<: *base
    profiles: [debug]
volumes: {data: }
secrets: {password: {file: password}}
END
# shellcheck disable=SC2120 # check passes its arguments
deploy() { on h1 env -C "$project" ${SET:+"$SET"} "$WARREN" stack deploy --timeout 2m "$@"; }
changes() { deploy 2>/dev/null | grep -v 'unchanged\|Port'; }

echo "  -- deploy"
check "the plan says where data will live" says 'volume blog_data is on node h2' deploy --dry-run
check "and changes nothing" equal "$(names service list)$(names volume list)$(names secret list)" ""
check "the directory's file deploys" deploy
check "with prefixed names, and without the profile" equal "$(names stack services blog)" "blog_db blog_migrate blog_sidecar blog_web"
check "every kind of name leads to db" prints_words blog_web 'for name in db store keeper database blog_db; do wget -qO- $name/cgi-bin/whoami; done' \
  "keeper keeper keeper keeper keeper"
check "variables, templates and the secret arrive" grep -E '^#hash [12] \{\{.Other\}\} hunter2$' <(run blog_web 'echo $WORD $SLOT $OTHER $(cat /run/secrets/password)')
check "a read-only directory travels" prints_words blog_web 'cat /site/index.html; ls /site; echo 2>/dev/null >/site/x || echo read-only' "one empty index.html read-only"
check "writable paths become volumes, with their content" prints_words blog_db 'cat /uploads/first /etc/app.conf; echo kept >/new/file' "seed setting"
check "the options are set" prints_words blog_db 'cat /proc/sys/net/core/somaxconn; busybox grep -c legacy /etc/hosts; busybox grep -c example.test /etc/resolv.conf;
  busybox grep -c "Groups:.*4242" /proc/1/status; busybox grep -c "/dev/shm.*size=8192k" /proc/mounts; busybox readlink /proc/1/fd/0' "777 1 1 1 1 /dev/pts/0"
check "a sidecar shares the network of db" prints_words blog_sidecar 'wget -qO- 127.0.0.1/cgi-bin/whoami' keeper
check "and, as asked, the node's processes" run blog_sidecar 'ps | busybox grep -q "[c]ontainerd" && busybox mount -t tmpfs none /tmp'
port=$(api service inspect blog_web -o json | jq '.spec.task.ports[0].hostPort')
check "the assigned port answers" eventually 10 on h1 curl -fsS -m 2 "http://h2:$port/"
run blog_web 'wget -qO- db/' >/dev/null
check "logs have every service" equal "$(api stack logs blog 2>&1 | cut -d. -f1 | sort -u | xargs)" "blog_db blog_web"

echo "  -- redeploy"
require "a node joins" starts h3 worker start --manager h1:8080 --node-id h3 --token "$token"
sed -i 's/links: .*/links: ["db:database", "db"]/; s/{WORD: $WORD, \(.*\)}$/{\1, WORD: $WORD}/' "$project/compose.yaml"
check "the same file in another order changes nothing" equal "$(changes)" ""
echo two >"$project/site/index.html"
check "a changed file rolls its service only" equal "$(changes | cut -d' ' -f2,3 | xargs)" "Config $(names config list) Service updated:"
check "also onto the new node, which gets the image from the other" eventually 20 says h3 running blog_web '.[].nodeId'
check "with the new content and the same port" prints_words blog_web 'cat /site/index.html' two
check "the port is kept" on h1 curl -fsS -m 2 "http://h3:$port/"
SET=STEP=2 check "a changed migration runs again" deploy
check "once" prints_words blog_db 'cat /data/steps' "1 2"
SET=STATUS=3 check "one that fails ends the deploy" refuses 1 blog_migrate deploy
check "and the file deploys again when it is repaired" deploy

echo "  -- a second stack"
cat >"$MACHINE/other.yaml" <<'END'
services:
  db: {image: "web:demo", hostname: other, stop_grace_period: 0s}
  web: {image: "web:demo", stop_grace_period: 0s, volumes: ["./local:/local"]}
END
api context export "$MACHINE/admin" >/dev/null
on h3 env "XDG_CONFIG_HOME=$MACHINE/config" "$WARREN" context import admin "$MACHINE/admin" >/dev/null
check "it deploys from a worker" on h3 env "XDG_CONFIG_HOME=$MACHINE/config" "$WARREN" stack deploy -c "$MACHINE/other.yaml" other --context admin
check "with a db of its own" prints_words other_web 'wget -qO- db/cgi-bin/whoami; echo here >/local/file' other
check "and cannot see the first" refuses 1 'bad address' run other_web 'wget -qO- blog_db'
check "there a relative path is that machine's" equal "$(cat "$MACHINE/local/file") $(node_of other_web)" "here h3"
check "and stays so when it is deployed from elsewhere" says 'Service unchanged: other_web' api stack deploy -c "$MACHINE/other.yaml" other
check "both are listed" equal "$(names stack ls)" "blog other"
printf 'services:\n  db: {image: "web:demo", networks: [proxy]}\nnetworks: {proxy: {external: true}}\n' >"$MACHINE/external.yaml"
check "a missing external network changes nothing" refuses 3 'warren network create' api stack deploy -c "$MACHINE/external.yaml" other --prune

echo "  -- prune and delete"
printf 'services:\n  web: !reset null\n  sidecar: !reset null\n' >"$project/compose.override.yaml"
check "without --prune what is gone is named" says 'no longer has blog_sidecar, blog_web' deploy
check "with it it is deleted" deploy --prune
check "with its secrets and configs" equal "$(names stack services blog)/$(names secret list)$(names config list)" "blog_db blog_migrate/"
check "delete keeps the volumes" says 'volume blog_data on node h2 is kept' api stack rm blog other
check "and nothing else" equal "$(names service list)$(names network list)" default
check "a new deploy" deploy
check "finds its data" prints_words blog_db 'cat /new/file' kept
check "--volumes deletes them" api stack delete blog --volumes
kept_paths() { api volume list -o json | jq -r '[.[].origin.path // "other"] | sort | join(" ")'; }
check "but not the copies of relative paths" equal "$(kept_paths)" "./app.conf ./local ./new ./uploads"
# shellcheck disable=SC2046 # One id to an argument.
check "which are deleted by name" api volume delete $(api volume list -q)
check "a stack that is gone is not found" refuses 3 'there is no stack blog' api stack ps blog

echo "  -- habits from Docker"
printf 'A=#b\r\n' >"$MACHINE/a.env"
check "--name and --env-file" api service create --name solo --env-file "$MACHINE/a.env" --stop-timeout 0s web:demo
check "scale NAME=N" says '1 → 2' api service scale solo=2
check "the variable is set" prints_words solo 'echo $A' '#b'
for name in a b; do printf 'name: %s\nservices: {db: {image: "web:demo", hostname: %s}}\n' $name $name >"$MACHINE/$name.yaml"; done
api apply -f "$MACHINE/a.yaml" --detach >/dev/null
check "apply does not replace another project's service" refuses 4 'belongs to project a' api apply -f "$MACHINE/b.yaml"
