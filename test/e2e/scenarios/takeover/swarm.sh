# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# A real Swarm of three hosts moves to Warren by the commands of docs/start/from-swarm.md. One takeover is killed and
# resumed, one is undone, Docker is removed, and a node loses power. The applications keep their data throughout.
use swarm shared-storage
nodes=(node1 node2 node3)
fleet_up "${nodes[@]}" laptop
mkdir -p "$EXPORT/media"
for host in "${nodes[@]}"; do mount_srv "$host" && mount_export "$host"; done
require "a Swarm runs" swarm_up "${nodes[@]}"
laptop_up
require "and a registry" swarm_registry_up
push "$MACHINE/web.tar" app 1 '.Volumes = {"/cache": {}} | .Env += ["VERSION=1"]'
push "$MACHINE/web.tar" box 1
push "$(debian_image postgres)" postgres 15
push "$(traefik_image)" traefik 3

guide=$E2E/../../docs/start/from-swarm.md
# from_guide PATTERN [ARGUMENT...]: runs the guide's command that matches.
from_guide() {
  local words
  read -ra words < <(grep -E "^warren $1" "$guide")
  owner "${words[@]:1}" "${@:2}"
}
move=$(grep -x 'warren takeover .*yml' "$guide")
read -ra move <<<"${move#warren }"

cat >"$STACKS/proxy.yml" <<'END'
services:
  traefik:
    image: laptop:5000/traefik:3
    command: [--providers.swarm.exposedByDefault=false, --providers.swarm.refreshSeconds=1, --entrypoints.web.address=:80]
    ports: [{target: 80, published: 80, mode: host}]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
    networks: [front]
    deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.hostname == node1]}}
networks: {front: {external: true}}
END
cat >"$STACKS/shop.yml" <<'END'
services:
  db:
    image: laptop:5000/postgres:15
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/db_password}
    secrets: [db_password]
    volumes: ["rows:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 1s, retries: 120}
    deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.labels.disk == ssd]}}
  app:
    image: laptop:5000/app:1
    command: [sh, -c, 'trap "echo stop >>/uploads/stops; exit" TERM; httpd -h /uploads; while :; do sleep 0.2; done']
    volumes: ["uploads:/uploads"]
    configs: [motd]
    networks: [default, front]
    deploy:
      endpoint_mode: dnsrr
      labels:
        traefik.enable: "true"
        traefik.swarm.network: front
        traefik.http.routers.shop.rule: PathPrefix(`/`)
        traefik.http.services.shop.loadbalancer.server.port: "80"
  media:
    image: laptop:5000/box:1
    stop_grace_period: 0s
    volumes: ["/srv/shared/media:/media"]
    deploy: {endpoint_mode: dnsrr}
    # failover
  agent:
    image: laptop:5000/box:1
    stop_grace_period: 0s
    volumes: ["state:/state"]
    deploy: {endpoint_mode: dnsrr, mode: global}
  migrate:
    image: laptop:5000/box:1
    command: [sh, -c, "echo run >>/media/migrations"]
    volumes: ["/srv/shared/media:/media"]
    deploy: {endpoint_mode: dnsrr, mode: replicated-job, restart_policy: {condition: on-failure}}
networks: {front: {external: true}}
volumes: {rows: , uploads: , state: }
secrets: {db_password: {external: true}}
configs: {motd: {external: true}}
END
swarm network create --driver overlay front >/dev/null
printf s3cret-of-swarm | swarm secret create db_password - >/dev/null
echo welcome | swarm config create motd - >/dev/null
swarm node update --label-add disk=ssd node2 >/dev/null
swarm_deploy proxy && swarm_deploy shop
# The application has no constraint, and has left an older volume behind on another node.
app_moves_to() {
  swarm service update --quiet --constraint-add "node.hostname==$1" shop_app &&
    swarm service update --quiet --constraint-rm "node.hostname==$1" shop_app && equal "$(swarm_node_of shop_app)" "$1"
}
require "the application runs on one node" app_moves_to node1
in_task shop_app sh -c 'echo stale >/uploads/log'
require "and then on another" app_moves_to node3
require "the database runs" eventually 180 swarm_runs shop_db 1
require "and the agents" eventually 60 swarm_runs shop_agent 3

# in_swarm and in_warren SERVICE COMMAND...
in_swarm() { in_task "shop_$1" "${@:2}"; }
in_warren() { owner service exec "shop_$1" -- "${@:2}" </dev/null; }
# The query logs in with the secret's value, which the database has had since its first start.
query() { "in_$1" db sh -c 'PGPASSWORD=$(cat /run/secrets/db_password) psql -h 127.0.0.1 -U postgres -qAtc "$0"' "$2"; }
# agents_hold SIDE: what each node's agent has in its volume.
agents_hold() {
  local host task
  for host in "${nodes[@]}"; do
    if [ "$1" = swarm ]; then
      on "$host" sh -c 'docker exec "$(docker ps -qf name=shop_agent)" cat /state/node'
    else
      task=$(owner service ps shop_agent -o json |
        jq -r --arg node "$host" '.[] | select(.nodeId == $node and .status.state == "TASK_STATE_RUNNING") | .id')
      owner service exec --task "$task" shop_agent -- cat /state/node </dev/null
    fi
  done | xargs
}
written=''
# writes SIDE WORD
writes() {
  written+="${written:+ }$2"
  query "$1" "create table if not exists log (id serial, word text); insert into log (word) values ('$2')" &&
    "in_$1" app sh -c "echo $2 >>/uploads/log; echo $2 >>/cache/log" && "in_$1" media sh -c "echo $2 >>/media/log"
}
has_all() {
  equal "database $(query "$1" 'select word from log order by id' | xargs)" "database $written" &&
    equal "volume $("in_$1" app cat /uploads/log | xargs)" "volume $written" &&
    equal "anonymous $("in_$1" app cat /cache/log | xargs)" "anonymous $written" &&
    equal "path $("in_$1" media cat /media/log | xargs)" "path $written" &&
    equal "$("in_$1" app cat /motd) $("in_$1" app sh -c 'echo $VERSION')" 'welcome 1' &&
    equal "$(agents_hold "$1")" "${nodes[*]}" && equal "$(xargs <"$EXPORT/media/migrations")" run
}
is_served() { equal "$(on laptop curl -fsS --noproxy '*' -m 3 http://node1/log | xargs)" "$written"; }
for host in "${nodes[@]}"; do
  on "$host" sh -c 'docker exec "$(docker ps -qf name=shop_agent)" sh -c "echo $0 >/state/node"' "$host"
done
require "the applications write" writes swarm one
require "Swarm has the data" has_all swarm
require "and serves it through Traefik" eventually 60 is_served
specs=$(swarm_specs)

echo "  -- beside Swarm"
require "cluster create" says 'Cluster created' from_guide 'cluster create' --yes
check "the managers use the second port" \
  equal "$(owner node list -o json | jq -r '.[].raftAddress | sub(".*:"; "")' | xargs)" '24782 24782 24782'
check "a plain deploy is refused" refuses 1 'warren takeover --swarm shop -c FILE' owner stack deploy -c shop.yml shop
check "and lists the nodes with data" grep -E 'shop_uploads .* on node node1 \(.*modified.*\) or node node3 \(' <<<"$last_output"
check "one stack alone is refused" refuses 1 "add '--swarm proxy -c FILE'" owner takeover --swarm shop -c shop.yml
require "the plan" from_guide 'takeover .* --dry-run'
plan=$(cat "$MACHINE/check.out")
for line in "use node node2, and give it Swarm's labels disk=ssd" 'use or create network front' \
  'copy secret db_password' 'copy config motd' 'copy volume shop_rows on node2' 'copy volume shop_uploads on node3' \
  'copy /cache of shop_app.1 on node3' 'publish port 80/tcp of proxy_traefik' 'shop_uploads also has data on node1' \
  'set-uid programs' "'x-warren: {standby: {failover: auto}}'; with that it is stopped" 'Could Swarm go afterwards? Yes'; do
  check "says: $line" grep -F "$line" <<<"$plan"
done
[ -z "${SHOW:-}" ] || echo "$plan"
check "it has changed nothing" equal "$(swarm_specs) $(owner volume list -q) $(owner secret list -q)" "$specs  "
sed -i "s/^    # failover/$(grep '^    x-warren' "$guide")/" "$STACKS/shop.yml"

echo "  -- killed, and resumed"
# The tag moves on, as those of a registry do.
push "$MACHINE/web.tar" app 1 '.Volumes = {"/cache": {}} | .Env += ["VERSION=2"]'
require "a takeover is killed once Swarm has stopped" interrupt_at "Swarm's containers stopped" KILL "${move[@]}"
check "nothing runs in Swarm" swarm_runs shop_db 0
check "nobody can deploy on the copies" eventually 20 refuses 1 'has not finished' owner stack deploy -c shop.yml shop
require "the same command resumes it" says 'Taken over from Swarm: proxy, shop' owner "${move[@]}"
[ -z "${SHOW:-}" ] || echo "$last_output"
check "no secret is shown" finds_nothing grep s3cret - "$MACHINE/takeover.log" <<<"$last_output"
check "Warren has all data" has_all warren
check "also that of the last stop" says stop in_warren app cat /uploads/stops
check "Traefik serves it" eventually 60 is_served
require "the applications write" writes warren two

echo "  -- undone"
require "the undo" says "Swarm's services run as before" from_guide 'takeover --undo'
[ -z "${SHOW:-}" ] || echo "$last_output"
check "Swarm has all data" has_all swarm
check "Traefik serves it" eventually 60 is_served
check "the specs are restored, but for the anonymous volume's name" \
  equal "$(swarm_specs | jq 'del(.[].TaskTemplate.ContainerSpec.Mounts[]? | select(.Target == "/cache"))')" "$specs"
check "Warren has nothing left" equal "$(owner service list -q)$(owner secret list -q)$(owner config list -q)" ''
require "the applications write" writes swarm three

echo "  -- moved for good"
require "the takeover" says 'Can Swarm go? Yes' owner "${move[@]}"
[ -z "${SHOW:-}" ] || echo "$last_output"
check "Warren has all data" has_all warren
for host in node3 node2 node1; do
  require "$host leaves Swarm" on "$host" sh -c "$(grep '^docker swarm leave' "$guide")"
  require "and loses Docker" docker_down "$host"
  on "$host" sh -c 'rm -rf /usr/bin/docker* /etc/docker /var/lib/containers/docker 2>/dev/null || true'
done
require "the applications write" writes warren four
check "and have all data" has_all warren
check "Traefik serves it" eventually 60 is_served

echo "  -- a power cut"
media_node() { owner service ps shop_media -o json | jq -r '[.[] | select(.status.state == "TASK_STATE_RUNNING")][0].nodeId'; }
lost=$(media_node)
media_would_move() {
  { owner node losses "$lost" -o json || true; } |
    jq -en 'input | .[0].effects[] | select(.name == "shop_media") | .verdict != "stops"'
}
require "the path's standby is ready" eventually 120 media_would_move
sync
fleet_power_off "$lost"
check "the writer of the shared path moves, with its data" \
  eventually 120 eval 'equal "$(in_warren media cat /media/log | xargs)" "$written"'
require "the node boots" eval 'boot "$lost" && mount_export "$lost" && server "$lost" && starts "$lost" start'
check "the applications have all data" eventually 180 has_all warren
check "Traefik serves it" eventually 60 is_served
