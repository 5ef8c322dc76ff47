# shellcheck shell=bash
# Runs the gate's own tests in the VM, and in a privileged container there. cgroup-v2-files.sh has collected the files.
checkout=/srv/cgroup-v2/checkout

install_test_programs() {
  cp /srv/cgroup-v2/bin/* /usr/bin
  echo /srv/cgroup-v2/lib >/etc/ld.so.conf.d/swift.conf
  ldconfig
  # QEMU translates a program again at each new address.
  sysctl --write kernel.randomize_va_space=0
}

# Like a container job of GitHub Actions: all capabilities and devices, a private cgroup namespace, volumes where the
# tests mount overlays, and a first process that reaps no orphans. Its image is the VM's own root.
start_job_container() {
  local bundle=/run/job volumes=/var/lib/job
  mkdir -p $bundle/{rootfs,upper,work} $volumes/{tmp,var/lib}
  chmod 1777 $volumes/tmp
  mount -t overlay -o lowerdir=/,upperdir=$bundle/upper,workdir=$bundle/work overlay $bundle/rootfs
  runc spec --bundle $bundle
  jq --arg volumes $volumes --arg capabilities "$(setpriv --list-caps)" '
    def bind(source; target): {type: "bind", source: source, destination: target, options: ["rbind", "rprivate"]};
    ($capabilities | split("\n") | map("CAP_" + ascii_upcase)) as $all
    | .process += {terminal: false, args: ["tail", "-f", "/dev/null"], noNewPrivileges: false, rlimits: [],
        capabilities: {bounding: $all, effective: $all, permitted: $all}}
    | .root.readonly = false
    | .mounts |= map(select(.destination | startswith("/dev") | not) | .options |= (. // []) - ["ro"])
    | .mounts += [bind("/dev"; "/dev"), bind("/srv"; "/srv"), ("/tmp", "/var/lib" | bind($volumes + .; .))]
    | .linux += {cgroupsPath: "/job", maskedPaths: [], readonlyPaths: [],
        resources: {devices: [{allow: true, access: "rwm"}]}}
  ' $bundle/config.json >$bundle/config.new
  mv $bundle/config.new $bundle/config.json
  runc run --detach --bundle $bundle job </dev/null >$bundle/log 2>&1 || { cat $bundle/log && return 1; }
}
# in_job_container FUNCTION ARGUMENT...
in_job_container() { runc exec job bash "$0" "$@"; }

has_nsdelegate() { findmnt --types cgroup2 --options nsdelegate /sys/fs/cgroup; }
# Only the root of a cgroup namespace has a type; the real root has none.
has_processes_in_namespace_root() {
  equal "$(cat /proc/1/cgroup /sys/fs/cgroup/cgroup.{type,subtree_control} | xargs)" '0::/ domain'
}
has_only_systemd_cgroups() {
  equal "$(find /sys/fs/cgroup/* -maxdepth 0 -type d ! -name '*.slice' ! -name '*.scope' ! -name '*.mount')" ''
}
has_untouched_cgroups() { has_processes_in_namespace_root && equal "$(find /sys/fs/cgroup -mindepth 1 -type d)" ''; }

# run_test demo|integration|SCENARIO
run_test() {
  local warren=$checkout/.build/debug/warren
  # About how much slower the VM is by its own clock.
  export TEST_TIME_FACTOR=10
  cd $checkout || return
  case $1 in
    demo) WARREN_DEMO_BINARY=$warren test/demo.sh ;;
    integration)
      scripts/swift-tests.sh integration \
        --filter 'resourceLimitsAreEnforced|removingAContainerRemovesItsCgroups|ContainerFreezeTests'
      ;;
    # Four rounds of "faults" have each of its faults once, and the power cut last.
    *) test/e2e/run.sh $warren 1 "$1" ;;
  esac
}
