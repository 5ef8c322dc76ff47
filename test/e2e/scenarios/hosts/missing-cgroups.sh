# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A server without the memory and pids cgroups is taken over from Docker, rehearses a change, and then gets them.
if cgroup_is_v2; then
  echo "  -- skipped: with cgroup v2 a test machine cannot lose a controller"
  return
fi
override api
use probes takeover
machine_boot
api() { on_host "$WARREN" "$@"; }
in_machine umount /sys/fs/cgroup/{memory,pids}
start_surroundings
unpack_docker
require "Docker runs" docker_start
load_images docker
cat >"$PROJECT/compose.yaml" <<'END'
x-base: &base {image: "box:1", restart: always, stop_grace_period: 0s}
services:
  app: {<<: *base, mem_limit: 64m, memswap_limit: 128m, mem_reservation: 32m, pids_limit: 50, cpus: 0.5}
  plain: *base
END
check "Docker warns, and runs the project" says 'Limitation discarded' in_project docker-compose up -d
check "doctor warns, and has the cure" grep cgroup_enable=memory \
  <(api doctor -o json | jq -r '.[] | select(.name == "cgroups" and .outcome == "warning") | .fix')
warren_start >/dev/null
check "the takeover finds no difference" takeover shop
check "one condition names the limits and the service" eventually 30 status_holds \
  '[.conditions[].summary] == ["node machine cannot enforce the memory limits, process limits of shop_app"]'
check "the limit that the kernel has is enforced" prints shop_app 'cat /sys/fs/cgroup/cpu/cpu.cfs_quota_us' 50000
sed -i 's/plain: \*base/plain: {<<: *base, environment: [A=1]}/' "$PROJECT/compose.yaml"
check "a rehearsal says that it has no memory limit" says 'the copy had no memory limit' compose up -d --rehearse

reboot_host
docker_start >/dev/null
daemon warren "$WARREN" start
check "after a boot with the cgroups, the limit holds" eventually 90 \
  prints shop_app 'cat /sys/fs/cgroup/memory/memory.limit_in_bytes' $((64 << 20))
check "and the condition has ended" eventually 30 status_holds '.conditions | length == 0'
