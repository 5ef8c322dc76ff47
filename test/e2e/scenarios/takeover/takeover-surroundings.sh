# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# A server whose containers rely on Docker's addresses, on Compose 1, on a home directory, on devices and on Docker's own
# directory moves to Warren by following the dry run's advice. Then Docker is removed, and the machine reboots.
use takeover cdi
machine_boot
start_surroundings
unpack_docker
# Stand-ins for NVIDIA's toolkit, with which Docker needs no CDI file.
ln -s /bin/true "$MACHINE/bin/nvidia-container-runtime-hook"
settings=$(jq --arg runc "$(command -v runc)" '.runtimes.nvidia.path = $runc' "$MACHINE/docker.json")
echo "$settings" >"$MACHINE/docker.json"
require "Docker runs" docker_start
load_images docker
dock tag box:1 box:2
COMPOSE1=$(program compose1)
DOCKER_ROOT=$MACHINE/disk/docker
mkdir -p "$MACHINE"/{site,wiki,alice/app,stack,media,elsewhere}
in_directory() { on_host env -C "$MACHINE/$1" "${@:2}"; }
answers() { equal "$(on_host curl -fsS -m 5 "$1")" "$2"; }
warren_docker() { on_host "$WARREN" docker "$@" </dev/null; }

cat >"$MACHINE/site/compose.yaml" <<'END'
x-base: &base {image: "box:1", restart: always, init: true}
services:
  app:
    <<: *base
    environment: [TRUSTED_PROXIES=172.16.0.0/12]
    command: [sh, -c, '{ printf "A:%s\n" $$TRUSTED_PROXIES; echo "D:*"; } >/acl; exec httpd -f -p 0.0.0.0:80 -h /www -c /acl']
  admin:
    <<: *base
    command: httpd -f -p 0.0.0.0:80 -h /www -c /conf/httpd.conf
    volumes: [./conf:/conf:ro]
    ports: ["8002:80"]
  proxy: {<<: *base, command: nc -ll -p 80 -e nc app 80, ports: ["8000:80"]}
  caller:
    <<: *base
    environment: [UP=172.17.0.1]
    command: [sh, -c, 'exec nc -ll -p 80 -e nc $$UP 8000']
    ports: ["8001:80"]
END
install -D -m 644 /dev/stdin "$MACHINE/site/conf/httpd.conf" <<<$'A:172.16.0.0/12\nD:*'
cat >"$PROJECT/docker-compose.yml" <<'END'
services:
  app:
    image: box:1
    restart: always
    command: [sh, -c, 'cp /data/page /www/index.html; exec serve']
    volumes: [./data:/data, cache:/cache]
    healthcheck: {test: wget -qO- 127.0.0.1, interval: 1s}
    ports: ["8003:80"]
  migrate: {image: "box:1", command: "true"}
  old: {image: "box:1", ports: ["8004:80"], depends_on: {migrate: {condition: service_completed_successfully}}}
volumes: {cache: }
END
install -D -m 644 /dev/stdin "$PROJECT/data/page" <<<one
cat >"$MACHINE/wiki/docker-compose.yml" <<'END'
version: "3"
services:
  pages: {image: "box:1", restart: always, volumes: ["~/app:/www"], ports: ["${PORT}:80"]}
END
echo PORT=8005 >"$MACHINE/wiki/prod.env"
echo alice >"$MACHINE/alice/app/index.html"
cat >"$MACHINE/stack/compose.yaml" <<'END'
services:
  db:
    image: box:1
    restart: always
    command: [sh, -c, 'sleep 25; exec serve']
    healthcheck: {test: wget -qO- 127.0.0.1, interval: 1s, retries: 200}
  app:
    image: box:1
    restart: always
    command: [sh, -ec, 'wget -qO /www/index.html db; exec serve']
    depends_on: {db: {condition: service_healthy}}
    ports: ["8006:80"]
END
cat >"$MACHINE/media/compose.yaml" <<END
x-base: &base {image: "box:1", restart: always}
services:
  frigate: {<<: *base, privileged: true, devices: ["/dev/apex_0:/dev/apex_0"], ports: ["8007:80"]}
  jellyfin: {<<: *base, runtime: nvidia, environment: [NVIDIA_VISIBLE_DEVICES=all]}
  reserved: {<<: *base, runtime: nvidia, deploy: {resources: {reservations: {devices: [{capabilities: [gpu]}]}}}}
  cadvisor: {<<: *base, volumes: ["$DOCKER_ROOT/:/var/lib/docker:ro"]}
END
for name in site media stack; do check "Docker runs $name" in_directory $name docker-compose up -d; done
rm -r "$MACHINE/stack"
check "Compose 1 runs shop" in_project "$COMPOSE1" up -d
check "and wiki, as another user from above" \
  in_directory . "HOME=$MACHINE/alice" "$COMPOSE1" -f wiki/docker-compose.yml --env-file wiki/prod.env up -d
dock stop shop_old_1 >/dev/null
dock run -d --name promtail --restart always -v "$DOCKER_ROOT/containers:/logs:ro" box:1 >/dev/null
dock create --name spare -p 8008:80 box:1 >/dev/null
all_answer() {
  local port
  for port in 8000 8001 8006 8007; do answers "192.0.2.1:$port" hello || return; done
  answers 127.0.0.1:8002 hello && answers 192.0.2.1:8003 "$1" && answers 192.0.2.1:8005 alice
}
check "all of it answers" eventually 60 all_answer one
require "Warren starts beside it" warren_start

echo "  -- the dry run"
check "it stops" refuses 1 'nothing was changed' takeover --all --dry-run
plan=$last_output
for line in 'addresses from 10.72.0.0/13 in place of 172.1' \
  "site_app has Docker's 172.16.0.0/12 in variable TRUSTED_PROXIES; add Warren's range 10.72.0.0/13" \
  "site_admin has Docker's 172.16.0.0/12 in $MACHINE/site/conf/httpd.conf:1" \
  "site_caller has Docker's 172.17.0.1 in variable UP" "deploy stack wiki from $MACHINE/wiki/docker-compose.yml" \
  "read with HOME=$MACHINE/alice;" 'no node has the device /dev/apex_0' 'promtail sees' 'media-cadvisor-1 sees' \
  'media_jellyfin.1 cannot be placed' 'nvidia-ctk cdi generate'; do
  check "and says: $line" grep -F "$line" <<<"$plan"
done
check "it finds nothing else" equal "$(grep -c '^error: ' <<<"$plan")" 6
check "the real run stops no container either" refuses 1 'cannot be placed' takeover media
check "Warren has nothing" has_no_service
check "--from-docker finds the home directory too" says "use $MACHINE/alice/app where it is" \
  in_directory wiki "$WARREN" compose --env-file prod.env up -d --from-docker --dry-run
check "one directory up, no file is written" lacks 'write ' in_directory . "$WARREN" takeover shop wiki --dry-run

memory=$(awk '/^MemTotal/ { print int($2 * 0.6) "k" }' /proc/meminfo)
for name in big1 big2; do dock run -d --name $name --memory-reservation "$memory" box:1 >/dev/null; done
check "one large reservation fits" takeover big1 --dry-run
check "and two do not" refuses 1 'not enough memory' takeover big1 big2 --dry-run
dock network create second >/dev/null
dock run -d --name fixed --network second --network name=site_default,mac-address=02:00:00:00:00:07 box:1 >/dev/null
check "a MAC address that only the daemon's files have is found" refuses 2 mac_address takeover fixed --dry-run
dock run -d --name orphan -l com.docker.compose.project=shop -l com.docker.compose.service=gone box:1 >/dev/null
check "a container that the files lack is to be stopped" refuses 1 'stop orphan' takeover shop --dry-run
check "and not removed" finds_nothing grep -w rm <<<"$last_output"
dock rm -f big1 big2 fixed orphan >/dev/null

echo "  -- the owner follows the advice"
cdi_file 1 | on_host sh -c "$INSTALL_GPU"
sed -i -e 's|172.16.0.0/12|& 10.72.0.0/13|' \
  -e 's|UP=172.17.0.1]|UP=host.docker.internal]\n    extra_hosts: [host.docker.internal:host-gateway]|' \
  "$MACHINE/site/compose.yaml"
sed -i '1a A:10.72.0.0/13' "$MACHINE/site/conf/httpd.conf"
check "Docker applies the changes" in_directory site docker-compose up -d
check "the node has its GPU" eventually 60 says nvidia.com/gpu=all on_host "$WARREN" node inspect machine
names=$(dock ps -a --format '{{.Names}}' | sort)
check "the server moves" in_directory elsewhere "$WARREN" takeover --all
check "with its stopped container" in_directory elsewhere "$WARREN" takeover spare
check "all of it answers" eventually 60 all_answer one
check "a deploy with root's home directory" in_directory wiki "$WARREN" compose --env-file prod.env up -d --wait
check "keeps the owner's data" answers 192.0.2.1:8005 alice
check "files are written only for what had none" equal "$(cd "$MACHINE/elsewhere" && echo *)" 'promtail spare stack'

echo "  -- the way back"
sed -i -e '0,/box:1/s//box:2/' -e 's|cp /data/page|echo two >/data/page; &|' "$PROJECT/docker-compose.yml"
on_host sh -c 'docker save box:2 >~/box2.tar' && warren_load "$MACHINE/box2.tar" >/dev/null
check "a tag is raised" compose up -d --wait app
check "and the new version changes ./data" eventually 30 answers 192.0.2.1:8003 two
check "the way back asks" refuses 1 'shop/data has changed since the switch' takeover --undo shop
check "while Warren serves" answers 192.0.2.1:8003 two
compose stop 2>/dev/null && echo one >"$PROJECT/data/page"
check "the owner restores the path, and goes back" says 'run as before' takeover --undo shop --keep docker
check "Docker serves the old data" eventually 30 answers 192.0.2.1:8003 one
sed -i -e 's/box:2/box:1/' -e 's|echo two >/data/page; ||' "$PROJECT/docker-compose.yml"
check "shop moves again" takeover shop
check "Docker starts an application only after its slow database" says 'run as before' takeover --undo stack
check "so that it never fails" equal "$(dock inspect -f '{{.RestartCount}}' stack-app-1)" 0
check "and it moves again" in_directory elsewhere "$WARREN" takeover stack

echo "  -- without Docker"
machine_power_off
rm -rf "$DOCKER_ROOT" "$MACHINE"/bin/docker*
machine_boot
start_surroundings
cdi_file 1 | on_host sh -c "$INSTALL_GPU"
daemon containerd containerd --config "$MACHINE/containerd.toml"
eventually 60 on_host ctr --connect-timeout 1s version
check "Warren starts" warren_start
check "all of it answers" eventually 180 all_answer one
check "every container is listed" equal "$(warren_docker ps -a --format '{{.Names}}' | sort)" "$(tr _ - <<<"$names" | sort)"
check "one that has not run says so" refuses 1 'has not run yet' warren_docker logs spare
check "one starts without the migration that has completed" warren_docker start shop_old_1
# shellcheck disable=SC2086 # one word for each name
check "each starts by its name in Docker" warren_docker start $names
all_run() { equal "$(warren_docker ps -qf status=running | wc -l)" "$(grep -vc migrate <<<"$names")"; }
check "and runs" eventually 60 all_run
for port in 8004 8008; do check "a stopped one answers on $port" eventually 30 answers 192.0.2.1:$port hello; done
for name in jellyfin reserved; do
  check "$name has the GPU" says library warren_docker exec "media-$name-1" cat /usr/lib/libgpu
done
check "so has a container of 'run --runtime'" says library warren_docker run --rm --runtime nvidia box:1 cat /usr/lib/libgpu
check "status is healthy" eventually 120 on_host "$WARREN" status
