# shellcheck shell=bash disable=SC2016
# A project moves from Debian 12's Docker, which has no Compose plugin, so its container is made by hand.
# shellcheck source=/dev/null
source "$E2E/takeover.sh"
start_surroundings
ln -s "$(program docker)" "$(dirname "$(program docker)")/../sbin/dockerd" /usr/sbin/iptables-legacy "$MACHINE/bin"
mv "$MACHINE/bin/iptables-legacy" "$MACHINE/bin/iptables"
echo '{}' >"$MACHINE/docker.json"
check "Docker runs" docker_start
check "and Warren beside it" warren_start
mkdir -p "$MACHINE/root/bin"
cp "$(command -v busybox)" "$MACHINE/root/bin"
for applet in sh cat sleep test; do ln -s busybox "$MACHINE/root/bin/$applet"; done
tar -C "$MACHINE/root" -c . | dock import -c 'VOLUME /cache' - notes:1 >/dev/null
cat >"$PROJECT/compose.yaml" <<'END'
services:
  app:
    image: notes:1
    container_name: notes
    command: [sh, -c, 'trap "echo last >>/data/log; exit" TERM; while :; do sleep 0.2; done']
    restart: always
    volumes: [data:/data, ./files:/files]
volumes: {data: }
END
dock run -d --name notes --restart always -v shop_data:/data -v "$PROJECT/files:/files" \
  -l com.docker.compose.project=shop -l com.docker.compose.service=app \
  notes:1 sh -c 'trap "echo last >>/data/log; exit" TERM; while :; do sleep 0.2; done' >/dev/null
dock exec notes sh -c 'echo first >/data/log; echo anonymous >/cache/file; echo path >/files/file; echo >/stray'

check "a plain deploy stops" prints 1 'Docker runs notes; Docker has data in the volume shop_data' compose up -d
check "and so does a run on Docker's volume" prints 125 "volume shop_data is Docker's" \
  on_host "$WARREN" docker run --rm -v shop_data:/data notes:1 sh -c :
check "a dry run names what stays behind" prints 0 'not carried over: /stray' compose up -d --from-docker --dry-run
check "and neither changes Warren" eval 'has_no_service && has_no_volume'
check "the takeover" prints 0 'docker update --restart=always notes' compose up -d --from-docker --wait-timeout 60
check "stops Docker's container for good" docker_is '/notes false no'
ln -s "$WARREN" "$MACHINE/docker"
check "and has all data, also that written at the stop" \
  equal "$(on_host "$MACHINE/docker" exec notes cat /data/log /cache/file /files/file | xargs)" 'first last anonymous path'
check "a container has /.dockerenv" compose exec -T notes test -f /.dockerenv </dev/null
check "doctor finds no rival" eval 'on_host "$WARREN" doctor | grep "docker.*starts no container"'
dock update --restart always notes >/dev/null
check "until one would start at boot" eval 'on_host "$WARREN" doctor | grep "starts notes on $PROJECT/files"'
check "a deployed stack is not stopped by that" compose up -d

echo "  -- a tag that means another image in the cluster"
PROJECT=$MACHINE/blog
mkdir "$PROJECT"
tar -C "$MACHINE/root" -c . | dock import -c 'ENV VERSION=2' - notes:1 >/dev/null
echo 'services: {app: {image: "notes:1", command: sleep 3600, stop_grace_period: 0s}}' >"$PROJECT/compose.yaml"
dock run -d --stop-timeout 0 -l com.docker.compose.project=blog -l com.docker.compose.service=app \
  notes:1 sleep 3600 >/dev/null
digest() { on_host "$WARREN" docker inspect -f '{{.Id}}' notes:1; }
before=$(digest)
check "the takeover says so" prints 0 'the cluster has another notes:1' compose up -d --from-docker --wait-timeout 60
check "runs Docker's" on_host "$WARREN" service exec blog_app -- sh -c 'test "$VERSION" = 2'
check "and leaves the tag" equal "$(digest)" "$before"
