# shellcheck shell=bash disable=SC2016
# suite: test-all
# Where Buildah gets its bases: the node's mirror with its private authority, an insecure registry, and its own store.
use takeover docker-hub
machine_boot
start_surroundings
require "the mirror runs" hub_start 127.0.0.2 "$MACHINE/hosts" on_host
# Docker Hub itself is out of reach, and the machine does not trust the mirror's authority.
grep -v registry-1 <"$MACHINE/hosts" >"$MACHINE/other-hosts"
{ cat "$MACHINE/other-hosts" && echo '127.0.0.2 mirror.test auth.docker.io cdn.docker.test'; } >"$MACHINE/hosts"
mkdir -p "$MACHINE"/etc/{upper/containerd/certs.d/{docker.io,outside.test:5000},work}
printf '[host."https://mirror.test"]\nca = "%s"\n' "$HUB/ca.crt" \
  >"$MACHINE/etc/upper/containerd/certs.d/docker.io/hosts.toml"
echo 'server = "http://outside.test:5000"' >"$MACHINE/etc/upper/containerd/certs.d/outside.test:5000/hosts.toml"
on_host sh -ec 'mount -t overlay -o "lowerdir=/etc,upperdir=$0/etc/upper,workdir=$0/etc/work" overlay /etc
  mount --bind "$0/resolv.conf" /etc/resolv.conf; mount --bind "$0/hosts" /etc/hosts' "$MACHINE"
for file in /usr/bin/{docker,podman}; do [ ! -e "$file" ] || on_host mount --bind /dev/null "$file"; done
require "Warren runs" warren_start

cli() { in_project "$WARREN" "$@"; }
# builds BASE [FLAG...]
builds() { echo "FROM $1" >"$PROJECT/Dockerfile" && cli docker build -q -t built "${@:2}" .; }
has_version() { equal "$(cli docker run --rm built cat /www/version)" "$1"; }

hub_publish library/base:1 one
check "a short name comes through the mirror" builds base:1
check "with its content" has_version one
hub_publish library/base:1 two
check "the next build" builds base:1
check "keeps the stored base" has_version one
check "until --pull" builds base:1 --pull
check "takes the new one" has_version two

on_host "$E2E/helpers/push-image.sh" "$MACHINE/web.tar" web
check "an insecure registry is used" builds outside.test:5000/web

hub_publish library/by-hand:1 stranger
printf 'FROM built\nCOPY version /www/\n' >"$PROJECT/Dockerfile"
echo own >"$PROJECT/version"
in_project buildah build -q -t by-hand:1 . >/dev/null
check "a base that was built by hand" builds by-hand:1
check "wins over a stranger's" has_version own
hub_publish library/renamed:1 stranger
cli docker tag built renamed:1
check "so does one that only the node has" refuses 1 'would pull another image' builds renamed:1

mounts=$'base:1\nRUN --mount=type=bind,source=version,target=/v cat /v >/www/version'
check "a step mounts a file" builds "$mounts" --network host
echo changed >"$PROJECT/version"
check "the file changes" builds "$mounts" --network host
check "and the step runs again" has_version changed
check "no file of the builder's configuration changed" test ! -e "$MACHINE/etc/upper/containers"
check "a prune" cli docker builder prune --all --force
check "leaves only that image" equal "$(on_host buildah images --json | jq -r '[.[].names[]] | join(" ")')" \
  localhost/by-hand:1
