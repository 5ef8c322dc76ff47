# shellcheck shell=bash disable=SC2034,SC2154
# `warren docker` as manuals and cron jobs use it: networks, shared volumes, tags, `run --rm -d` and the prunes.
use fleet probes
fleet_up h1
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
docker() { api docker "$@" </dev/null; }
docker_prints() { equal "$(docker "${@:2}" | xargs)" "$1"; }
is_gone() { refuses 3 "$1" api service inspect "$1"; }

echo "  -- images"
check "tag names an image" docker tag web:demo box:1
digest=$(docker inspect -f '{{.Id}}' web:demo)
check "which keeps its digest" docker_prints "box@$digest" inspect -f '{{index .RepoDigests 0}}' box:1
check "tag refuses a missing image" refuses 1 'No such image' docker tag nothing:1 box:2

echo "  -- networks"
check "a subnet is accepted with a warning" says 'have no effect' \
  docker network create --subnet 172.30.0.0/24 --ipv6 -o com.docker.network.bridge.host_binding_ipv4=127.0.0.1 front
check "macvlan is refused" refuses 1 'use --network host' docker network create -d macvlan lan
docker network create back >/dev/null
check "run takes a network's id, and --rm with -d" docker run --rm -d --name web -h inner --init -p 8090:80 -v /data \
  --net "$(docker network ls -qf name=front)" --health-cmd 'echo ok' --health-start-interval 200ms box:1
check "-h has set the host name" eventually 10 says inner on h1 curl -fsS -m 2 127.0.0.1:8090/cgi-bin/whoami
check "port shows the network's address" docker_prints '80/tcp -> 127.0.0.1:8090' port web
check "port refuses another one" refuses 1 'does not publish 81/tcp' docker port web 81
check "top lists the server" says httpd docker top web
check "the Docker API has the container's name" says '"Name":"/web"' \
  on h1 bash -c 'curl -fsS --unix-socket /run/warren/docker.sock localhost/containers/web/json | jq -c "{Name}"'
check "the last network cannot be left" refuses 1 'only network' docker network disconnect front web
check "connect says that it replaces the container" says 'are replaced' docker network connect --alias site back web
check "the alias leads to it" eventually 10 says inner docker run --rm --net back box:1 wget -qO- site/cgi-bin/whoami
check "disconnect" docker network disconnect back web
check "leaves it in one network" equal "$(docker inspect web | jq -c '.[0].NetworkSettings.Networks | keys')" '["front"]'

echo "  -- shared volumes"
check "--volumes-from writes to an anonymous volume" docker run --rm --volumes-from web box:1 sh -c 'echo one >/data/file'
check "which its owner reads" docker_prints one exec web cat /data/file
check "with :ro it cannot write" refuses 1 Read-only docker run --rm --volumes-from web:ro box:1 sh -c 'echo >/data/file'
cat >"$MACHINE/compose.yaml" <<'END'
services:
  db: {image: "box:1", init: true, volumes: ["${DATA-data:}/data", /scratch]}
  reader: {image: "box:1", init: true, volumes: [/scratch], volumes_from: ["db:ro"]}
volumes: {data: }
END
# compose VARIABLE=VALUE ARGUMENTS...
compose() { on h1 env "$1" "$WARREN" docker compose -p shop -f "$MACHINE/compose.yaml" "${@:2}" </dev/null; }
check "volumes_from refuses an anonymous volume" refuses 1 'mount one named volume' compose DATA= up -d
check "and takes a named one" compose DATA=data: up -d
docker exec shop-db-1 sh -c 'echo two >/data/file; echo three >/scratch/file'
check "which both services see" docker_prints two exec shop-reader-1 cat /data/file

echo "  -- the commands of Swarm"
check "service ls counts replicas" docker_prints 1/1 service ls --filter name=shop_db --format '{{.Replicas}}'
check "ps finds a task by Swarm's name" docker_prints "$(docker stack ps shop -qf name=shop_db)" ps -qf name=shop_db.1
ln -s "$WARREN" "$MACHINE/docker"
check "the link refuses a remote daemon" refuses 1 'use ssh://' on h1 env DOCKER_HOST=tcp://h2:2375 "$MACHINE/docker" ps
on h1 setsid "$E2E/helpers/gelf-receiver.py" 127.0.0.1 12201 </dev/null >"$log/gelf" 2>&1 &
disown
docker run --rm -d --name talker --log-driver gelf --log-opt gelf-address=udp://localhost:12201 --init box:1 \
  sh -c 'while echo hello; do sleep 0.2; done' >/dev/null
check "gelf sends a container's lines" eventually 20 grep -m1 '"short_message": "hello"' "$log/gelf"
docker rm -f talker >/dev/null

echo "  -- removal"
check "stop removes a container of --rm" docker stop web
check "with its service" is_gone web
check "--rm refuses --restart" refuses 125 'contradicts --restart' docker run --rm -d --restart always box:1
check "a container of --rm -d exits by itself" docker run --rm -d --name brief box:1 sleep 1

echo "  -- prune"
docker stop shop-db-1 shop-reader-1 >/dev/null
docker run --name old -v unused:/data box:1 echo >/dev/null
docker tag web:demo spare:1
docker volume create -o type=tmpfs -o device=tmpfs mounted >/dev/null
check "a prune asks first" refuses 1 'not confirmed' docker system prune -a
check "and refuses a filter that it cannot apply" refuses 1 'nothing was removed' \
  docker system prune -af --filter 'label!=keep'
check "until keeps a new container" docker container prune -f --filter until=1h
check "which is still there" docker_prints exited inspect -f '{{.State.Status}}' old
check "the leader has removed the one of --rm" eventually 20 is_gone brief
check "image prune without -a removes nothing" docker_prints 'Total reclaimed space: 0B' image prune -f
check "system prune runs as from cron" says 'untagged: spare:1' docker system prune -af --volumes
check "the exited container is gone" is_gone old
check "and so are the unused networks" docker_prints 'default shop_default' network ls --format '{{.Name}}'
check "volume prune -a takes only the unused volume" docker_prints 'Deleted Volumes: unused Total reclaimed space: 0B' \
  volume prune -af
check "which is in the trash" says unused api volume list --deleted
check "a project is down" compose DATA=data: down
check "a prune keeps its volumes" docker_prints 'Total reclaimed space: 0B' volume prune -af
check "it starts again" compose DATA=data: up -d
check "with all its data" docker_prints 'two three' exec shop-db-1 cat /data/file /scratch/file
