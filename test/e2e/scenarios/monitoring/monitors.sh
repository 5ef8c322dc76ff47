# shellcheck shell=bash disable=SC2016
# suite: test-all
# A monitor sees one project as it did on Docker: each field that Warren serves, Docker's own client, and Glances.
use takeover
log=$MACHINE
machine_boot
start_surroundings
unpack_docker
require "Docker runs" docker_start
load_images docker
glances=$(program glances)

cat >"$PROJECT/compose.yaml" <<'END'
x-base: &base {image: "box:1", restart: always, stop_grace_period: 0s}
services:
  healthy:
    <<: *base
    healthcheck: {test: wget -qO- 127.0.0.1, interval: 2s}
    ports: ["127.0.0.1:8000:80"]
    mem_limit: 64m
    labels: {homepage.name: Shop}
  unhealthy: {<<: *base, healthcheck: {test: "false", interval: 2s, retries: 1}}
  restarting: {<<: *base, command: sh -c "exit 3"}
  # The limit makes the figure independent of the machine's load.
  busy: {<<: *base, cpus: 0.2, command: [sh, -c, 'x=$$(seq 3000000); while :; do :; done']}
  ended: {<<: *base, restart: "no", command: "true"}
  monitor:
    <<: *base
    container_name: monitor
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    x-warren: {docker_logs: true}
END
client() { on_host docker -H "unix://$socket" "$@"; }
listed() { client ps -a --format '{{.Names}} {{.Image}} {{.State}} {{.Ports}} {{.Status}}' "$@" | sort |
  sed -E 's/(Less than a|About a|[0-9]+) (second|minute)s?/AGE/'; }
has_settled() {
  listed >"$log/$1.ps" && grep -F '(healthy)' "$log/$1.ps" && grep -F '(unhealthy)' "$log/$1.ps" &&
    grep -F 'Restarting (3)' "$log/$1.ps" && on_host "$E2E/helpers/container-fields.py" record "$socket" >"$log/$1.json" &&
    jq -e '.["/shop-restarting-1"] | .list.State == "restarting" and .inspect.State.Restarting' "$log/$1.json"
}
# observe SIDE
observe() {
  sleep 30
  check "$1's containers have settled" eventually 90 has_settled "$1"
  listed -f health=unhealthy >"$log/$1.filtered"
  client stats --no-stream --format '{{.CPUPerc}} {{.MemUsage}}' shop-busy-1 >"$log/$1.stats"
  on_host "DOCKER_HOST=unix://$socket" "$glances" --disable-plugin all --enable-plugin docker --stdout-json docker \
    --time 3 --stop-after 3 | tail -1 | sed 's/^docker: //' >"$log/$1.glances"
}
# agrees SHARE DOCKER WARREN: whether Warren's number is within that share of Docker's.
agrees() { echo "$2 $3" && awk -v share="$1" -v a="$2" -v b="$3" 'BEGIN { exit !(a > 0 && (b - a) ^ 2 <= (share * a) ^ 2) }'; }
column() { awk -v column="$1" '{ print $column + 0 }' "$log/$2.stats"; }
in_glances() { jq -c ".containers | $1" "$log/$2.glances"; }

dock network create shop_default --label com.docker.compose.network=default --label com.docker.compose.project=shop >/dev/null
check "Docker runs the project" in_project docker-compose up -d
socket=/var/run/docker.sock
observe docker
in_project docker-compose down 2>/dev/null

require "Warren starts" warren_start
load_images warren
check "Warren runs the project" compose up -d --no-monitor
monitor_socket() { socket=/proc/$(on_host "$WARREN" docker inspect -f '{{.State.Pid}}' monitor)/root/var/run/docker.sock && client version; }
require "its monitor has a socket" eventually 60 monitor_socket
observe warren

check "every field agrees" "$E2E/helpers/container-fields.py" compare "$log/docker.json" "$log/warren.json"
check "docker ps shows the same" diff "$log/docker.ps" "$log/warren.ps"
check "also with a filter on health" diff "$log/docker.filtered" "$log/warren.filtered"
check "docker stats shows the same CPU" agrees 0.4 "$(column 1 docker)" "$(column 1 warren)"
check "and memory" agrees 0.2 "$(column 2 docker)" "$(column 2 warren)"
running='map(select(.name != "shop-restarting-1") | [.name, .Image, .Status, .memory.limit]) | sort'
check "Glances shows the same containers" equal "$(in_glances "$running" warren)" "$(in_glances "$running" docker)"
for figure in cpu_percent memory.usage; do
  busy=".[] | select(.name == \"shop-busy-1\") | .$figure"
  check "and the same $figure" agrees 0.4 "$(in_glances "$busy" docker)" "$(in_glances "$busy" warren)"
done

client events -f container=shop-healthy-1 --format '{{.Action}}' >"$log/events" 2>&1 &
disown
sleep 1
compose restart healthy >/dev/null 2>&1
has_events() { equal "$(xargs <"$log/events")" "$1"; }
check "a restart has Docker's events" eventually 30 has_events 'die start health_status: healthy'
check "a recreation" compose up -d --force-recreate healthy
has_one_container() { equal "$(listed -f name=healthy-1 | grep -c ^shop.healthy)" 1; }
check "leaves one container" eventually 30 has_one_container
