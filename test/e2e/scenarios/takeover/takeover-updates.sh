# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Images that Docker has pulled get their updates after a takeover, and a local build never does.
use docker-images
machine_boot
start_surroundings
unpack_docker
require "Docker runs" docker_start
daemon warren "$WARREN" cluster init
require "Warren runs" eventually 60 cli image list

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
