# shellcheck shell=bash disable=SC2016
# suite: test-all
# time limit: 3600
# Images that Docker has pulled get their updates after a takeover, also one by 0.5.0, and a local build never does.
# The first run builds that release.
use takeover
machine_boot
registry=127.0.0.1:5000
current=$WARREN
released=$(released_binary 0.5.0)
start_surroundings
unpack_docker
require "Docker runs" docker_start

root=$MACHINE/root
install -D "$(command -v busybox)" "$root/bin/busybox"
for applet in sh cat sleep; do ln -s busybox "$root/bin/$applet"; done
# publish NAME VERSION: the image has the version both in a file and in a variable.
publish() {
  echo "$2" >"$root/version"
  "$E2E/../../scripts/oci-image.sh" "$root" "$MACHINE/image.tar" "$1" \
    "{\"Env\": [\"PATH=/bin\", \"VERSION=$2\"], \"Cmd\": [\"sleep\", \"100000\"], \"Labels\": {\"name\": \"$1\"}}" &&
    on_host "$E2E/helpers/push-image.sh" "$MACHINE/image.tar" "$1"
}
# build NAME: a local image, whose name a stranger owns in the registry.
build() {
  publish "$1" stranger
  echo own >"$root/version"
  tar -C "$root" -c . | dock import -c 'ENV PATH=/bin VERSION=own' -c 'CMD ["sleep", "100000"]' - "$registry/$1"
}
# project NAME SERVICE...: each service has the image of its name.
project() {
  local service
  PROJECT=$MACHINE/$1
  mkdir -p "$PROJECT"
  echo 'services:' >"$PROJECT/compose.yaml"
  for service in "${@:2}"; do
    echo "  $service: {image: $registry/$service, restart: always, stop_grace_period: 0s}" >>"$PROJECT/compose.yaml"
  done
  in_project docker-compose up -d
}
cli() { in_project "$WARREN" "$@"; }
has_version() { equal "$(cli service exec "$1" -- sh -c 'echo "$(cat /version) $VERSION"' </dev/null)" "$2 $2"; }
state_is() { cli stack outdated -o json | jq -e ".[] | select(.service == \"$1\").state == \"IMAGE_STATE_$2\""; }
processes() { cli task list -o json | jq -c 'map([.id, .status.pid]) | sort'; }
is_pinned() { cli service inspect "$1" -o json | jq -e '.imageDigests | length > 0'; }

echo "  -- a server that 0.5.0 took over"
WARREN=$released
for name in same moved lost; do publish $name one; done
build mine >/dev/null
check "Docker runs a project" project old same moved lost mine
daemon warren sh -c 'echo $$ >~/warren.pid; exec "$0" cluster init' "$WARREN"
check "0.5.0 starts" eventually 60 cli image list
check "and takes it over" takeover --all --timeout 2m
for name in moved lost; do publish $name two; done
check "its pull takes the tag from a running image" compose pull lost
before=$(processes)
pid=$(<"$MACHINE/warren.pid")
in_machine kill "$pid"
check "it stops" eventually 60 in_machine test ! -e "/proc/$pid/exe"
WARREN=$current
daemon warren "$WARREN" start
check "the upgrade pins the images" eventually 60 is_pinned old_moved
check "and replaces no container" equal "$(processes)" "$before"
check "an image that its tag still has is followed" state_is old_same CURRENT
check "the others are named in one command" \
  says "warren image follow $registry/mine $registry/moved" cli stack outdated
check "and so is the way on for an image that is gone" says 'warren service update old_lost --force' cli stack outdated
check "which works" cli service update old_lost --force --timeout 1m
check "with the new image" has_version old_lost two
check "a pull leaves an uncertain image" says "warren image follow $registry/moved" compose pull moved
check "an unknown name is refused" refuses 3 'was built or loaded' cli image follow "$registry/moved" nothing
check "the owner says which came from the registry" cli image follow "$registry/moved"
publish same two
check "an update" cli stack update old --no-rehearsal --timeout 2m
check "takes those images" eval 'has_version old_same two && has_version old_moved two'
check "and not the stranger's" has_version old_mine own
check "a rollback" cli stack rollback old --timeout 1m
check "returns to Docker's images" eval 'has_version old_same one && has_version old_moved one'
check "the stack is deleted" cli stack delete old

echo "  -- a takeover"
for name in app db timed; do publish $name one; done
build own >/dev/null
check "Docker runs a project" project shop app db timed own
publish app two
check "and has pulled a newer image than it runs" dock pull "$registry/app"
check "it is taken over" takeover shop --timeout 2m
check "the moved tag is found" state_is shop_app OUTDATED
check "an unmoved one is not called up to date" says 'tag unchanged' cli stack outdated shop
check "a local build is not tracked" state_is shop_own UNTRACKED
before=$(processes)
check "a pull of the same image and a deploy" eval 'compose pull db && compose up -d --wait'
check "replace no container" equal "$(processes)" "$before"
check "a pull skips the local build" refuses 0 "may be a stranger's" compose pull own

publish db two
check "a pull of a new image and a restart" eval 'compose pull db && compose restart db'
check "leave the old image" eventually 30 has_version shop_db one
check "a deploy" compose up -d --wait
check "takes the new one" has_version shop_db two
check "a rollback" cli stack rollback shop --timeout 1m
check "returns to Docker's" has_version shop_db one

check "a rehearsed update" cli stack update shop app own --timeout 3m
check "takes the moved tag, and leaves the local build" eval 'has_version shop_app two && has_version shop_own own'
check "a prune" cli image prune
check "and a rollback" cli stack rollback shop --timeout 1m
check "return to Docker's image" has_version shop_app one
check "which is still there after down and up" eval 'compose down && compose up -d --wait && has_version shop_app one'
check "and still follows its tag" state_is shop_app OUTDATED

publish timed two
sed -i -E '/^  (timed|own):/s/}$/, x-warren: {update: {schedule: "* * * * *", min_age: 0s, rehearse: false}}}/' \
  "$PROJECT/compose.yaml"
check "a schedule" compose up -d --wait
check "takes the moved tag" eventually 200 has_version shop_timed two
check "and leaves the local build" has_version shop_own own
