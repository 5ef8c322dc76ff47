# shellcheck shell=bash disable=SC2016,SC2119,SC2120,SC2154
# suite: test-all
# A user who is not root builds with Debian's Buildah, by hand and in passes without a login session.
# With BUILDER=podman, an installed Podman builds instead.
use git-remote docker-hub
builder=${BUILDER:-buildah}
machine_boot
mkdir -p "$MACHINE"/etc/{upper,work} "$MACHINE/disk/home"
on_host mount -t overlay -o "lowerdir=/etc,upperdir=$MACHINE/etc/upper,workdir=$MACHINE/etc/work" overlay /etc
start_surroundings
require "a git server runs" git_remote_start
require "Docker Hub runs" hub_start 127.0.0.2 "$MACHINE/hosts" on_host
hub_trust on_host
hub_publish library/base:1 public 10
hub_publish private/base:1 private
hide() { on_host mount --bind /dev/null "$1"; }
for file in /usr/bin/{docker,podman,buildah}; do [[ ! -e $file || $file = */$builder ]] || hide "$file"; done
on_host sh -ec 'groupadd -f warren; useradd --no-log-init -d /srv/home -G warren owner; install -d -o owner /srv/apps
  mount --bind -m ~/disk/home /srv/home; chown owner /srv/home; mount -t tmpfs tmpfs /var/tmp'
on_host install "$WARREN" /srv/warren
require "Warren starts" warren_start

# The machine shares /tmp with the host.
as_owner() {
  on_host setpriv --reuid owner --regid owner --init-groups env -C /srv/apps HOME=/srv/home TMPDIR=/var/tmp "$@"
}
session=/run/user/$(on_host id -u owner)
in_session() { on_host install -d -m 700 -o owner "$session" && as_owner "XDG_RUNTIME_DIR=$session" "$@"; }
follow() { as_owner /srv/warren stack follow /srv/apps "$@"; }
store=$MACHINE/disk/home/.local/share/containers/storage

write shop/compose.yaml 'services:
  web:
    build: {context: ., network: host}
    ports: ["8001:80"]
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 0s}}'
write shop/Dockerfile $'FROM base:1\nRUN echo one >/www/word\nRUN echo two >/two\nRUN echo three >/three'
push "Add the shop"
as_owner git clone --quiet git://outside.test/apps.git .

echo "  -- the store"
# df_is_right: the size that it shows is that of the store's layers.
df_is_right() {
  local shown
  shown=$(as_owner /srv/warren df | sed -n 's/.*store uses \([0-9]*\).*MiB.*/\1/p')
  test -n "$shown" && equal "$shown" "$(du -sxk "$store/$1" | awk '{ print int($1 / 1024 + 0.05) }')"
}
check "df before the first build" as_owner /srv/warren df
require "a deploy by hand" in_session /srv/warren stack deploy --build -c shop/compose.yaml
check "makes a store with overlays" test -d "$store/overlay" -a ! -e "$store/vfs"
check "in which the builder finds the image by hand" says shop-web as_owner "$builder" images
check "df counts each layer once" df_is_right overlay

echo "  -- a login"
check "the owner logs in for the session" in_session "$builder" login -u me -p secret docker.io
check "--enable says that it will end" says 'the login to docker.io ends with its session' follow --enable
# Podman needs the directory that 'loginctl enable-linger' keeps.
if [ "$builder" = podman ]; then on_host rm "$session/containers/auth.json"; else on_host rm -r "$session"; fi
edit shop/Dockerfile 's,FROM base,FROM private/base,'
push "Use a private base"
check "a pass names a login that lasts" refuses 1 "$builder login --authfile ~/.config/containers/auth.json" follow
check "the owner makes it" \
  in_session "$builder" login --authfile /srv/home/.config/containers/auth.json -u me -p secret docker.io
[ "$builder" = podman ] || on_host rm -r "$session"
deploys() { follow && answers 8001 version private; }
check "and the same commit is tried again" eventually 180 deploys

echo "  -- what --enable misses"
[ "$builder" = podman ] || check "nothing" lacks 'builds an image' follow --enable
on_host sh -c 'cp /etc/subuid /run; sed -i /^owner:/d /etc/subuid'
hide /usr/bin/newuidmap
check "subordinate ids, also when root asks" says 'usermod --add-subuids' cli stack follow /srv/apps --enable
check "and uidmap" grep -F 'apt-get install uidmap' <<<"$last_output"
hide "/usr/bin/$builder"
check "a builder" says 'owner has no builder' follow --enable
on_host sh -c 'cp /run/subuid /etc; umount /usr/bin/newuidmap "/usr/bin/$0"' "$builder"

echo "  -- where the builder differs from Docker"
dockerfile() { printf '%s\n' "$@" | as_owner sh -c 'mkdir -p ~/try && cat >~/try/Dockerfile'; }
# build [VARIABLE=VALUE...]
build() { as_owner "$@" /srv/warren docker build --network host -t tried /srv/home/try; }
dockerfile 'FROM base:1' 'RUN echo before >/www/word' 'VOLUME /www'
check "DOCKER_CONFIG needs no config.json" build DOCKER_CONFIG=/srv/home/try
check "a change before VOLUME gets no warning" lacks 'runs after VOLUME' build
dockerfile 'FROM base:1' 'VOLUME /www' 'RUN echo after >/www/word'
check "one after it does" says 'Dockerfile:3 runs after VOLUME /www' build
dockerfile 'FROM tried' 'RUN echo elsewhere >/word' 'RUN echo after >/www/word'
check "also in a volume of the base" says 'Dockerfile:3 runs after VOLUME /www' build
# As on Ubuntu 24.04, the version is one that should have heredocs.
printf '#!/bin/sh\n[ "$1" != --version ] || exec echo version 9.9\nexec /usr/bin/%s "$@"\n' "$builder" |
  on_host install -D /dev/stdin "/srv/bin/$builder"
dockerfile 'FROM base:1' 'RUN <<END' true END
check "a version is no proof of heredocs" refuses 1 'Dockerfile:2 has a heredoc' build PATH=/srv/bin:/usr/sbin:/usr/bin

echo "  -- a killed build"
containers() { jq length "$store"/*-containers/containers.json; }
killed_build() {
  dockerfile 'FROM base:1' "RUN echo $RANDOM >/word" 'RUN exec sleep 601'
  build >/dev/null 2>&1 &
  eventually 60 on_host pgrep -fx 'sleep 601' || return 1
  # shellcheck disable=SC2046 # one word for each process
  on_host kill -9 $(on_host pgrep -u owner)
  wait $! || test "$(containers)" -gt 1
}
if [ "$builder" = podman ]; then own=(create base:1); else own=(from base:1); fi
require "the owner has a container" as_owner "$builder" "${own[@]}"
check "leaves containers" killed_build
as_owner sed -i '$s/.*/RUN echo done/' /srv/home/try/Dockerfile
check "the next build" build
check "removes them, and keeps the owner's" equal "$(containers)" 1
check "and the steps that it has used again" says 'Using cache' build
check "so does, after another" killed_build
check "a prune" as_owner /srv/warren image prune
check "which leaves that one" equal "$(containers)" 1
check "and no step" lacks '<none>' as_owner "$builder" images --all

echo "  -- an existing store with vfs"
rm -rf "$store" "$MACHINE/disk/home/.config/containers/storage.conf"
as_owner "$builder" pull -q docker.io/library/base:1 >/dev/null
dockerfile 'FROM base:1' 'RUN echo one >/one' 'RUN echo two >/two' 'RUN echo three >/three'
check "gets advice" says "store uses vfs" build
advice=$(grep -o 'mv -T .*' <<<"$last_output" || true)
check "df counts its copies" df_is_right vfs
check "the advice" as_owner sh -c "$advice"
check "leads to overlays" says 'new store uses overlays' build
check "and no trial store is left" finds_nothing grep warren- <(ls "${store%/*}")

echo "  -- a home in which overlays do not work"
on_host sh -ec 'mkdir -p /srv/layers; cd /srv/layers; mkdir lower upper work home; chown owner upper
  mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work overlay home'
[ ! -e /usr/bin/fuse-overlayfs ] || hide /usr/bin/fuse-overlayfs
# Podman's pause process keeps the earlier mounts.
[ "$builder" != podman ] || as_owner podman system migrate
on_host install -d -o owner /var/tmp/other
check "gets vfs" build HOME=/srv/layers/home TMPDIR=/var/tmp/other
check "without advice" lacks overlay build HOME=/srv/layers/home TMPDIR=/var/tmp/other
