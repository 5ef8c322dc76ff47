# shellcheck shell=bash disable=SC2016
# A server that builds its own proxy is taken over, loses Docker, and goes on building with Debian's Buildah.
# With BUILDER=podman, an installed Podman builds instead.
use takeover docker-hub
builder=${BUILDER:-buildah}
machine_boot
start_surroundings
require "Docker Hub runs" hub_start 127.0.0.2 "$MACHINE/hosts" on_host
hub_trust on_host
# Debian's Buildah has an alias that sends `fedora` to another registry, and none for `caddy`.
hub_publish library/fedora:1 fedora
hub_publish library/caddy:2 caddy
for file in /usr/bin/{docker,podman}; do
  [[ ! -e $file || $file = */$builder ]] || on_host mount --bind /dev/null "$file"
done
ln -s "$(program docker)" "$(dirname "$(program docker)")/../sbin/dockerd" /usr/sbin/iptables-legacy "$MACHINE/bin"
mv "$MACHINE/bin/iptables-legacy" "$MACHINE/bin/iptables"
echo '{"userland-proxy": false}' >"$MACHINE/docker.json"
require "Docker runs" docker_start
require "and Warren beside it" warren_start

cat >"$PROJECT/Dockerfile" <<'END'
ARG CADDY=2
FROM fedora:1 AS modules
COPY source weight /
RUN cat /version /www/version /source 2>/dev/null >/built || true
FROM caddy:${CADDY}
COPY --from=modules /built /weight /www/
ARG PLUGIN
ENV PLUGIN=$PLUGIN
CMD echo $PLUGIN >>/www/built; exec httpd -f -h /www
END
cat >"$PROJECT/compose.yaml" <<'END'
services:
  proxy:
    image: own-proxy:${TAG}
    build: {context: ., network: host, args: [PLUGIN]}
    ports: ['8001:80']
    restart: always
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 0s}}
END
# edit SOURCE PLUGIN TAG
edit() { echo "$1" >"$PROJECT/source" && printf 'PLUGIN=%s\nTAG=%s\n' "$2" "$3" >"$PROJECT/.env"; }
answers() { equal "$(on_host curl -fsS 127.0.0.1:8001/built | xargs)" "fedora $*"; }
serves() { eventually 10 answers "$@"; }
cli() { in_project "$WARREN" "$@"; }
container() { compose ps -q proxy; }
edit one dns 1
: >"$PROJECT/weight"
require "Docker builds the proxy" dock build -q --network host --build-arg PLUGIN=dns -t own-proxy:1 .
dock run -d --name shop-proxy-1 --restart always -p 8001:80 --stop-timeout 0 \
  -l com.docker.compose.project=shop -l com.docker.compose.service=proxy own-proxy:1 >/dev/null
require "the takeover" compose up -d --from-docker --wait-timeout 60
check "runs Docker's build" serves one dns

echo "  -- without Docker"
kill_processes dockerd
rm -f "$MACHINE"/bin/docker*
check "doctor checks the builder" jq -e '.[] | select(.name == "builder")' <<<"$(cli doctor -o json || true)"
edit two dns 1
check "a changed source is built" compose up -d --build
check "and runs" serves two dns
before=$(container)
loads() { grep -c image.loaded "$MACHINE/warren.log"; }
loaded=$(loads)
check "an unchanged build" compose up -d --build
check "replaces no container" equal "$(container)" "$before"
check "and loads no image" equal "$(loads)" "$loaded"
edit two cache 1
check "a changed argument is built" compose up -d --build
check "and runs" serves two cache
edit three cache 2
check "a changed tag is built without --build" compose up -d
check "and runs" serves three cache
check "docker run finds it by that name" says three cli docker run --rm own-proxy:2 cat /www/built

printf 'FROM caddy:2\nCOPY source /others\n' >"$MACHINE/Dockerfile"
others=$(in_project "$builder" build -q --layers -f "$MACHINE/Dockerfile" . | tail -1)
check "df shows the builds" says localhost/shop-proxy cli df
check "a prune" cli docker system prune --all --force
check "clears them" lacks 'shop-proxy\|own-proxy\|fedora' on_host "$builder" images --all
check "and keeps what another built" says "${others:0:12}" on_host "$builder" images
check "a rollback" cli stack rollback shop --timeout 1m
check "still finds its image" serves two cache
edit three cache 1
check "the project goes down" compose down
check "and up" compose up -d
check "with that build" serves two cache
check "a new build" compose up -d --build
check "is rolled back" cli stack rollback shop --timeout 1m
check "the next up" compose up -d
check "does not return to it" serves two cache
check "until it is built again" compose build
check "and deployed" compose up -d
check "as the application shows" serves three cache
