# shellcheck shell=bash disable=SC2016
# suite: soak
# time limit: 7200
# A server with 40 projects of three services moves from a real Docker.
use takeover
machine_boot
count=${project_count:-40}
start_surroundings
unpack_docker
require "Docker runs" docker_start
docker_load "$MACHINE/web.tar" >/dev/null

# Each project has a subnet of its own, because Docker's default pools have only about 30.
start_projects() {
  local number
  for number in $(seq "$count"); do
    mkdir -p "$MACHINE/p$number"
    cat >"$MACHINE/p$number/compose.yaml" <<END
x-base: &base {image: "web:demo", restart: always, stop_grace_period: 1s}
services:
  db: {<<: *base, volumes: ["rows:/www/data"]}
  cache: *base
  web:
    <<: *base
    ports: ["$((9100 + number)):80"]
    depends_on: [db, cache]
    command: [sh, -c, 'until wget -qO /www/row db/data/row; do sleep 1; done; exec httpd -f -p 80 -h /www']
volumes: {rows: {}}
networks: {default: {ipam: {config: [{subnet: 172.30.$number.0/24}]}}}
END
    on_host env -C "$MACHINE/p$number" docker-compose up -d &&
      dock exec "p$number-db-1" sh -c "echo row$number >/www/data/row" || return 1
  done
}
# Each web server has read its project's row from the volume of its database.
each_serves_its_row() {
  local number
  for number in $(seq "$count"); do
    equal "$(on_host curl -fsS -m 10 "192.0.2.1:$((9100 + number))/row")" "row$number" || return 1
  done
}

check "it runs $count projects" start_projects
check "each serves its row" eventually 120 each_serves_its_row
require "Warren starts beside it" warren_start
check "all are taken over" takeover --all
check "Docker runs nothing" equal "$(dock ps -q)" ''
check "Warren runs each container" equal "$(running_containers | wc -l)" $((count * 3))
check "each project serves its row" eventually 120 each_serves_its_row
check "status is healthy" eventually 120 on_host "$WARREN" status
