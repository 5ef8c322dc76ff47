# shellcheck shell=bash disable=SC2016
# suite: test-all
# A Compose project with PostgreSQL, an anonymous volume and a built image moves from a current Docker, after attempts
# that fail, are interrupted and are killed. It keeps every row, and is the only copy after a reboot.
use takeover
machine_boot
start_surroundings
unpack_docker
require "Docker runs" docker_start
load_images docker
docker_load "$(debian_image postgres)" >/dev/null
printf 'FROM box:1\nRUN echo built >/www/index.html && head -c 20m /dev/zero >/zeros\n' >"$PROJECT/Dockerfile"
cat >"$PROJECT/compose.yaml" <<'END'
services:
  db:
    image: postgres:debian
    restart: always
    environment: {POSTGRES_PASSWORD: "${PASSWORD:-s3cret}"}
    volumes: [rows:/var/lib/postgresql/data]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 1s, retries: 90}
  web:
    build: .
    restart: on-failure:3
    command: ${COMMAND:-serve}
    ports: ["8000:80"]
    depends_on: {db: {condition: service_healthy}}
    volumes: [/cache, uploads:/uploads]
    networks: [default, proxy]
    configs: [note]
configs:
  note: {content: "${NOTE:-first}"}
volumes:
  rows:
  uploads: {external: true}
networks:
  proxy: {external: true}
END
dock volume create uploads >/dev/null
dock network create proxy >/dev/null
check "Docker runs the project" in_project docker-compose up -d --wait
require "and Warren starts beside it" warren_start
SQL=(psql -U postgres -qAtc)
dock exec shop-db-1 "${SQL[@]}" 'create table rows as select generate_series(1, 100000) n'
dock exec shop-web-1 sh -c 'echo anonymous >/cache/file; echo external >/uploads/file; chown 1000 /uploads/file'
serves='/shop-db-1 true always /shop-web-1 true on-failure'
is_undone() { docker_is "$serves" && has_no_service && has_no_volume; }
# The tag moves on, as after a pull.
dock tag postgres:debian postgres:kept
dock tag box:1 postgres:debian

check "an image counts with its unpacked size" \
  grep -E 'take the image .*web.* \(2[0-9](\.[0-9])?MiB\)' <(compose up -d --from-docker --dry-run 2>&1)
dock run -d --name other -v uploads:/uploads box:1 >/dev/null
check "a volume that another container uses is refused" refuses 1 'other shares volume uploads' \
  compose up -d --from-docker
dock rm -f other >/dev/null
check "and so is a forgotten variable" refuses 1 'variable POSTGRES_PASSWORD' \
  in_project PASSWORD=other "$WARREN" compose up -d --from-docker
check "and a config that Compose has copied into the container" refuses 1 'file /note' \
  in_project NOTE=other "$WARREN" compose up -d --from-docker
check "and another command" refuses 1 'differs from the files in: command' \
  in_project COMMAND=missing "$WARREN" compose up -d --from-docker
check "a deploy that fails with accepted differences does not go back by itself" refuses 1 'had other settings' \
  in_project COMMAND=missing "$WARREN" compose up -d --from-docker --ignore-unsupported
check "and a refused way back says that nothing serves" refuses 1 'nothing serves' takeover --undo shop
check "its advice" says "Docker's containers run as before" on_host "$WARREN" takeover --undo shop --keep docker
check "undoes it" is_undone

# end_at SIGNAL TEXT STATUS: sends the signal to a takeover once it has printed the text.
end_at() {
  start_takeover compose up -d --from-docker
  takeover_has_printed "$2" && signal_takeover "$1" && takeover_ends_with "$3" "$2"
}
check "a takeover is interrupted when Docker has stopped" end_at TERM 'containers stopped' 130
check "and undone" is_undone
eventually 60 dock exec shop-db-1 "${SQL[@]}" 'insert into rows values (0)'
check "another is killed there" end_at KILL 'containers stopped' 137
check "a plain deploy does not take its copies" refuses 1 'has not finished' compose up -d --ignore-docker
# Under another host name, the client is on no node.
elsewhere() { in_project unshare --uts sh -c 'hostname laptop; exec "$0" "$@"' "$WARREN" "$@"; }
check "status names it" eventually 15 refuses 1 takeover-unfinished on_host "$WARREN" status -o json
check "the leader refuses a deploy from another machine" refuses 1 'has not finished' elsewhere compose up -d --no-build
check "and a run" refuses '1|125' 'has not finished' elsewhere compose run --rm --no-deps db true
check "unless an administrator overrides that" elsewhere compose up -d --dry-run --ignore-docker
check "and none has made a service" has_no_service
check "and doctor names it" eval 'on_host "$WARREN" doctor | grep "takeover of shop has not finished"'
check "the next is killed while it deploys" end_at KILL 'Service created' 137
check "and the last goes on" says 'Taken over from Docker: shop' compose up -d --from-docker
check "which ends the condition" eventually 15 says Healthy on_host "$WARREN" status

has_data() {
  equal "$(compose exec -T db "${SQL[@]}" 'select count(*) from rows' </dev/null)" "$1" &&
    equal "$(compose exec -T web sh -c 'cat /cache/file /uploads/file; stat -c %u /uploads/file' </dev/null | xargs)" \
      'anonymous external 1000' && equal "$(on_host curl -fsS 192.0.2.1:8000)" built
}
check "Warren has every row and file, and the built image" has_data 100001
compose exec -T db "${SQL[@]}" 'insert into rows values (0)' </dev/null
ids=$(compose ps -q)
check "the same command again" says 'nothing is taken from Docker' compose up -d --from-docker
check "replaces no container" equal "$(compose ps -q)" "$ids"
check "down" compose down
check "does not let Docker's old data replace Warren's" refuses 1 'Warren has volume' compose up -d --from-docker
check "and up" compose up -d --wait
echo 'services: {web: {build: {context: ., dockerfile_inline: "FROM box:1"}}}' >"$PROJECT/inline.yaml"
check "Docker builds an inline Dockerfile" compose -p inline -f inline.yaml build
check "and the node has the image" says localhost/inline-web: on_host "$WARREN" image list

reboot_host
check "after a reboot Docker starts" docker_start
check "and Warren" warren_start
check "Warren serves" eventually 120 has_data 100002
check "alone" docker_is '/shop-db-1 false no /shop-web-1 false no'

echo "  -- the way back, after changes on both sides"
compose exec -T web sh -c 'echo new >/cache/file' </dev/null
in_project docker-compose down 2>/dev/null
check "needs Docker's containers" refuses 1 'no longer has the container shop-db-1' takeover --undo shop
dock tag postgres:kept postgres:debian
check "which its advice creates" in_project docker-compose create
echo 'services: {web: {volumes: [./more:/more]}}' >"$PROJECT/more.yaml"
check "a service gets a new path" compose -f compose.yaml -f more.yaml up -d --wait
check "whose data would stay behind" refuses 1 'more at /more' takeover --undo shop
check "the owner chooses Warren's volumes" says "run as before" takeover --undo shop --keep warren
check "Docker has every row" equal "$(dock exec shop-db-1 "${SQL[@]}" 'select count(*) from rows')" 100002
check "and the anonymous volume's data in its new one" equal "$(dock exec shop-web-1 cat /cache/file)" new
in_project docker-compose down 2>/dev/null

kill_processes dockerd
eventually 60 refuses 1 'docker.sock' dock info
# Where rootless Docker has its files. The test machine shares /etc and /var/lib with the real one.
mkdir -p "$MACHINE/.local/share"
ln -s "$MACHINE/disk/docker" "$MACHINE/.local/share"
check "with its daemon stopped, Docker's data is still found" refuses 1 'has data in the volume shop_rows' \
  in_project XDG_RUNTIME_DIR=/run/user/0 "$WARREN" compose up -d
check "also beside the empty directory of another Docker" refuses 1 'has data in the volume shop_rows' \
  in_project XDG_RUNTIME_DIR=/run/user/0 unshare --mount sh -ec \
  'mount -t tmpfs none /var/lib; mkdir /var/lib/docker; exec "$0" compose up -d' "$WARREN"
