# shellcheck shell=bash disable=SC2016
# A stack of Swarm, a project and a plain container move from Debian 12's Docker and back. It has no Compose plugin, so
# the project's container is made by hand.
use takeover
machine_boot
start_surroundings
ln -s "$(program docker)" "$(dirname "$(program docker)")/../sbin/dockerd" /usr/sbin/iptables-legacy "$MACHINE/bin"
mv "$MACHINE/bin/iptables-legacy" "$MACHINE/bin/iptables"
echo '{}' >"$MACHINE/docker.json"
require "Docker runs" docker_start
require "as a Swarm" dock swarm init --advertise-addr 192.0.2.1
require "and Warren beside it" warren_start
mkdir -p "$MACHINE/root/bin"
cp "$(command -v busybox)" "$MACHINE/root/bin"
for applet in sh cat sleep test; do ln -s busybox "$MACHINE/root/bin/$applet"; done
tar -C "$MACHINE/root" -c . | dock import -c 'VOLUME /cache' - notes:1 >/dev/null

echo "  -- a stack of Swarm"
cat >"$PROJECT/wiki.yml" <<'END'
version: "3.8"
services:
  app: {image: "wiki:1", command: sleep 3600, stop_grace_period: 0s, volumes: ["pages:/pages"], deploy: {endpoint_mode: dnsrr}}
volumes: {pages: }
END
tar -C "$MACHINE/root" -c . | dock import -c 'VOLUME /cache' -c 'ENV WIKI=1' - wiki:1 >/dev/null
dock stack deploy --resolve-image never -c wiki.yml wiki >/dev/null
in_wiki() { dock exec "$(dock ps -qf name=wiki_app)" sh -c "$1"; }
require "Swarm's task writes" eventually 60 in_wiki 'echo page >/pages/file; echo anonymous >/cache/file'
dock save wiki:1 | on_host "$WARREN" image load - >/dev/null
check "it moves" says 'Can Swarm go? Yes' takeover --swarm wiki -c wiki.yml
check "with its data" says 'page anonymous' on_host "$WARREN" service exec wiki_app -- \
  sh -c 'echo new >>/cache/file; echo $(cat /pages/file /cache/file)'
check "and back" says "Swarm's services run as before" takeover --undo --swarm wiki
check "with what Warren's container wrote" says 'page anonymous new' in_wiki 'echo $(cat /pages/file /cache/file)'
dock swarm leave --force >/dev/null
check "a deploy would leave its volume behind" refuses 1 'warren volume import wiki_pages -' \
  in_project "$WARREN" stack deploy -c wiki.yml wiki
dock volume prune --force >/dev/null

echo "  -- a project"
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

check "a plain deploy stops" refuses 1 'Docker runs notes; Docker has data in the volume shop_data' compose up -d
check "and so does a run on Docker's volume" refuses 125 "volume shop_data is Docker's" \
  on_host "$WARREN" docker run --rm -v shop_data:/data notes:1 sh -c :
check "a dry run names what stays behind" says 'not carried over: /stray' compose up -d --from-docker --dry-run
check "and neither changes Warren" eval 'has_no_service && has_no_volume'
check "the takeover" says 'warren takeover --undo shop' compose up -d --from-docker --wait-timeout 60
check "stops Docker's container for good" docker_is '/notes false no'
ln -s "$WARREN" "$MACHINE/docker"
check "and has all data, also that written at the stop" \
  equal "$(on_host "$MACHINE/docker" exec notes cat /data/log /cache/file /files/file | xargs)" 'first last anonymous path'
check "a container has /.dockerenv" compose exec -T notes test -f /.dockerenv </dev/null
check "doctor finds no rival" eval 'on_host "$WARREN" doctor | grep "docker.*starts no container"'
dock update --restart always notes >/dev/null
check "until one would start at boot" eval 'on_host "$WARREN" doctor | grep "starts notes on $PROJECT/files"'
check "a deployed stack is not stopped by that" compose up -d

echo "  -- two stacks with one volume, and a tag that means another image in the cluster"
PROJECT=$MACHINE/blog
mkdir "$PROJECT"
tar -C "$MACHINE/root" -c . | dock import -c 'ENV VERSION=2' - notes:1 >/dev/null
cat >"$PROJECT/compose.yaml" <<'END'
services:
  app: {image: "notes:1", command: sleep 3600, stop_grace_period: 0s, environment: [KEY], volumes: ["posts:/posts"]}
volumes: {posts: }
END
dock run -d --name blog-app-1 --stop-timeout 0 -e KEY=s3cret -v blog_posts:/posts -l com.docker.compose.project=blog \
  -l com.docker.compose.service=app -l "com.docker.compose.project.config_files=$PROJECT/compose.yaml" \
  notes:1 sleep 3600 >/dev/null
dock run -d --name reader --restart always -v blog_posts:/posts:ro notes:1 \
  sh -c 'trap exit TERM; while :; do sleep 0.2; done' >/dev/null
digest() { on_host "$WARREN" docker inspect -f '{{.Id}}' notes:1; }
before=$(digest)
check "--from-docker names the other" refuses 1 'blog has to move together with reader' compose up -d --from-docker
check "a value that the files lack stops the takeover" refuses 1 'differs from the files in: variable KEY' takeover blog
echo KEY=s3cret >"$PROJECT/.env"
check "both move, and it names the tag" says 'the cluster has another notes:1' takeover blog --timeout 1m
check "runs Docker's image" on_host "$WARREN" service exec blog_app -- sh -c 'test "$VERSION" = 2 && echo new >/posts/file'
check "leaves the tag" equal "$(digest)" "$before"
check "and writes a file for the plain container" grep 'container_name: reader' "$PROJECT/reader/compose.yaml"
check "the way back works while docker is a link to Warren" says "Docker's containers run as before" \
  in_project sh -c 'PATH=~:$PATH exec "$WARREN" takeover --undo reader'
check "and keeps what Warren's container wrote" equal "$(dock exec reader cat /posts/file)" new
check "with Docker's restart policies" docker_is '/blog-app-1 true no /notes false always /reader true always'

echo "  -- what is around the containers"
dock create --name caller -e UP=172.17.0.1 notes:1 sleep 3600 >/dev/null
check "an address of Docker's stops the takeover" refuses 1 'in variable UP' takeover caller --dry-run
check "a stopped container moves" says 'Taken over' takeover caller --accept-differences
check "and is listed" says caller on_host "$WARREN" docker ps -af status=created
on_host "$WARREN" docker exec notes sh -c 'echo new >/files/file' </dev/null
check "a stack is deleted after it has written to a path" on_host "$WARREN" stack delete shop
check "so the way back asks" refuses 1 'shop/files has changed since the switch' takeover --undo shop
dock create --name later notes:1 sleep 3600 >/dev/null
check "a takeover finds a loaded image that nothing uses" says 'the cluster has another notes:1' takeover later
check "and leaves that image under its tag" equal "$(digest)" "$before"
dock rm -f reader blog-app-1 notes >/dev/null
dock create --name spare notes:1 sleep 3600 >/dev/null
check "--all ends with what still needs Docker" says 'spare is stopped, and only Docker has it' takeover --all --dry-run
