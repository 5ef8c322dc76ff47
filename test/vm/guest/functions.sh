#!/usr/bin/env bash
# functions.sh FUNCTION ARGUMENT...: the part of the VM test that runs in the VM. A function fails with a message.
set -euo pipefail
state=/var/lib/vm-test
# shellcheck source=test/e2e/lib/assertions.sh
source "$(dirname "$0")/assertions.sh"

# eventually COMMAND...: repeats the command until it succeeds. The deadline only ends a test that would hang.
eventually() {
  local output deadline=$((SECONDS + 300))
  until output=$("$@" 2>&1); do
    [ $SECONDS -lt $deadline ] || { echo "$output" && return 1; }
    sleep 2
  done
}

# Installation

disable_ipv6() {
  printf 'net.ipv6.conf.%s.disable_ipv6 = 1\n' all default >/etc/sysctl.d/90-no-ipv6.conf
  sysctl --quiet --load /etc/sysctl.d/90-no-ipv6.conf
  has_no_ipv6
}
has_no_ipv6() { equal "$(ip -6 -o address)" ''; }

# shellcheck disable=SC2120 # the steps pass its arguments
install_package() { apt-get install -y --no-install-recommends "$@" /srv/warren_*.deb && getent group warren; }
remove_and_install() { apt-get remove -y warren && exits_with '3|4' systemctl is-active warren && install_package; }

failed_init_leaves_nothing() {
  local failure=/run/systemd/system/warren.service.d/failure.conf
  refuses 1 'cannot serve metrics' warren cluster init --detach --metrics-addr 192.0.2.1:9090
  # This one fails only under systemd, when the node has been made.
  mkdir -p "${failure%/*}"
  printf '[Service]\nExecStartPre=/bin/false\n' >$failure
  systemctl daemon-reload
  refuses 1 'the new node was removed again' warren cluster init --detach
  rm $failure
  systemctl daemon-reload
  equal "$(systemctl is-enabled warren) $(systemctl is-active warren)" "disabled inactive"
  refuses 3 'holds no node' warren start
}

init_cluster() {
  # Under emulation a restart can take longer than the default 10 s, after which the node's tasks would be replaced.
  warren cluster init --detach --node-down 10m >/tmp/init.log 2>&1 || { cat /tmp/init.log && return 1; }
  equal "$(head -n 1 /tmp/init.log)" "✓ Cluster initialized successfully"
  warren node list --timeout 2m
}

await_ready() { eventually curl --silent --show-error --fail --max-time 30 http://127.0.0.1:9090/ready; }

deploy_stack() {
  warren image load /srv/web.tar --timeout 5m
  warren stack deploy -c /srv/test/guest/compose.yaml shop --timeout 5m
}
shop_runs_on() { equal "$(warren service ps shop_web -o json | jq -r '[.[] | select(.status.state == "TASK_STATE_RUNNING").nodeId] | sort | join(" ")')" "$1"; }

as_owner() { runuser -u owner -- env -C /home/owner "$@"; }
# push_version VERSION
push_version() {
  as_owner tee origin/compose.yaml <<<"services: {web: {image: 'web:demo', stop_grace_period: 0s, environment: [V=$1]}}"
  as_owner git -C origin add compose.yaml
  as_owner git -C origin -c user.name=test -c user.email=test@example.com commit -m "Version $1"
}
deploy_from_checkout() {
  useradd --create-home --groups warren owner
  as_owner git init origin
  push_version 1
  as_owner git clone origin 'my apps'
  as_owner warren stack deploy -c 'my apps/compose.yaml' followed --timeout 5m
}
timer_needs_administrator() {
  gpasswd --delete owner warren
  refuses 1 'usermod -aG warren owner' warren stack follow '/home/owner/my apps' --enable
  usermod -aG warren owner
}
# shellcheck disable=SC2016 # for the container's shell
runs_followed_version() { equal "$(warren service exec followed_web -- sh -c 'echo $V' </dev/null)" "$1"; }
timer_deploys_push() {
  push_version 2
  # shellcheck disable=SC2016 # the wrapper's shell expands it
  warren stack follow '/home/owner/my apps' --enable --every 1m --wrap 'env "A=100%" "B=$HOME"'
  eventually runs_followed_version 2
  eventually says 'Stack deployed: followed' journalctl -u 'warren-follow@*' -o cat
  says 'owner@' warren stack history followed
  equal "$(find '/home/owner/my apps' ! -user owner)" ''
  says 'OnUnitInactiveUSec=1min' systemctl show 'warren-follow@*.timer' -p TimersMonotonic
}
disable_timer() {
  warren stack follow '/home/owner/my apps' --disable
  lacks warren-follow systemctl list-timers --all
  equal "$(find /etc/systemd/system -name 'warren-follow*')" ''
  warren stack delete followed --timeout 5m
}

journal_is_clean() {
  journalctl -u warren -o cat -p info..info | grep '^info daemon.ready'
  equal "$(journalctl -u warren -o cat | grep -cE '^[0-9]{4}-[0-9]{2}-')" 0
}

failing_unit_is_explained() {
  systemctl stop warren
  mv /var/lib/warren/settings.json /tmp
  echo broken >/var/lib/warren/settings.json
  refuses 1 'failed' systemctl start warren
  refuses 5 'journalctl -u warren' warren node list
  journalctl -u warren -o cat -p err | grep '^error: .*settings.json'
  mv /tmp/settings.json /var/lib/warren
  systemctl restart warren
  await_services
}

traces() {
  ctr --namespace warren containers list -q
  ip -br link | grep warren || true
  # warren_no_router stays as long as forwarding does.
  nft list tables | grep warren0 || true
  pgrep -a 'warren|httpd' || true
  ls -A /var/lib/warren
}
reset_asks() { echo no | refuses 1 'not confirmed' warren reset && systemctl is-active warren; }
reset_keeps_volumes() { warren reset --yes && eventually has_traces volumes && equal "$(systemctl is-enabled warren)" disabled; }
reset_removes_all() { warren reset --yes --volumes && eventually has_traces ''; }
has_traces() { equal "$(traces)" "$1"; }

create_services() {
  mkdir -p $state
  warren apply -f /srv/test/guest/services.yaml --timeout 5m
  await_services
}

# Containers

# locate SERVICE: notes the pid of the service's running container for this boot. It compares the reported pid with
# the container's cgroup, because a manager can still report a task from before the boot.
locate() {
  local pid id
  read -r pid id < <(warren service ps "$1" -o json |
    jq -r '.[].status | select(.state == "TASK_STATE_RUNNING") | "\(.pid) \(.containerId)"')
  [[ -n $id && $(<"/proc/$pid/cgroup") == *"$id"* ]] || { echo "$1 has no running container" && return 1; }
  # The container has installed its signal handler once its web server runs.
  pgrep --ns "$pid" --nslist pid httpd || { echo "$1 is still starting" && return 1; }
  echo "$pid" >"/run/vm-test.$1"
}
pid_of() { cat "/run/vm-test.$1"; }

await_services() {
  local service
  await_ready
  for service in db app web; do eventually locate $service; done
}

cgroup_of() { echo "/sys/fs/cgroup$(cut -d: -f3 "/proc/$(pid_of "$1")/cgroup")"; }
# cgroup_has SERVICE FILE VALUE
cgroup_has() { equal "$(cat "$(cgroup_of "$1")/$2")" "$3"; }
cpu_percent_is() { equal "$(awk '{ print 100 * $1 / $2 }' "$(cgroup_of "$1")/cpu.max")" "$2"; }
stats_agree() {
  local cgroup
  cgroup=$(cgroup_of "$1")
  equal "$(warren stats "$1" -o json | jq -r '.[0] | "\(.memoryBytes) \(.memoryLimitBytes) \(.processes)"')" \
    "$(cat "$cgroup"/{memory.current,memory.max,pids.current} | xargs)"
}

profile_is() { equal "$(cat "/proc/$(pid_of "$1")/attr/current")" "$2"; }
exec_profile_is() { equal "$(warren service exec --timeout 5m "$1" -- cat /proc/self/attr/current)" "$2"; }

# Restart and shutdown

# Prints the pid and start time of each container, and the events that the containers recorded.
containers() {
  local service
  for service in db app web; do cut -d' ' -f1,22 "/proc/$(pid_of $service)/stat"; done
  cat $state/events
}

# restart_keeps_containers [COMMAND...]
restart_keeps_containers() {
  local before daemon
  before=$(containers)
  daemon=$(systemctl show --value --property MainPID warren)
  if [ $# = 0 ]; then systemctl restart warren; else "$@"; fi
  # The unit has started only when the daemon answers.
  curl --silent --show-error --fail --max-time 30 http://127.0.0.1:9090/live
  test -S /run/warren/warren.sock
  await_ready
  [ "$(systemctl show --value --property MainPID warren)" != "$daemon" ] || { echo "same daemon" && return 1; }
  # An exec succeeds only after the new daemon has adopted the container.
  eventually warren service exec web -- echo
  await_services
  equal "$(containers)" "$before"
}

clear_events() { : >$state/events; }
# events_are PATTERN EVENT...: the events that match the pattern are these, in this order.
events_are() { equal "$(grep -xE "$1" $state/events | paste -sd,)" "$(IFS=, && echo "${*:2}")"; }

# Mesh

has_kernel_wireguard() { ip -details link show warren-mesh | grep -w wireguard; }
has_no_mesh() { refuses 1 'does not exist' ip link show warren-mesh; }
# fetches SERVICE URL
fetches() { warren service exec --timeout 5m "$1" -- busybox timeout 60 wget -qO- "$2"; }
peer_is_direct() { warren network peers --node second -o json | jq -e '.[0] | .path == "PEER_PATH_DIRECT" and .lastHandshake'; }

# Volumes

export_nfs() {
  mkdir -p /var/lib/export
  systemctl start nfs-server
  exportfs -o rw,no_root_squash,insecure 'vm:/var/lib/export'
}

create_volume_service() {
  warren volume create shared --opt type=nfs --opt o=addr=vm,nfsvers=4 --opt device=:/var/lib/export
  warren service create store --image web:demo --mount shared:/www --mount own:/data --stop-timeout 0s --timeout 5m
  warren service exec --timeout 5m store -- sh -c 'echo kept >/data/file && busybox sync /data/file /data'
}

# A hard mount whose server is on the same machine would hold up the boot.
stop_sharing() { warren service update store --mount-rm /www --update-monitor 0s --timeout 5m; }
own_volume_has() { equal "$(warren service exec --timeout 5m store -- cat /data/file)" "$1"; }

# Firewall

enable_ufw() {
  ufw allow 22/tcp
  ufw --force enable
}
allow_cluster_ports() {
  ufw allow 8080/tcp
  ufw allow 7946/tcp
}

# doctor_says CHECK OUTCOME. The exit status of doctor covers all checks, so it is ignored.
doctor_says() {
  local report
  report=$(warren doctor -o json) || true
  equal "$(jq -r --arg name "$1" '.[] | select(.name == $name) | .outcome' <<<"$report")" "$2" && return
  jq -c '.[] | select(.outcome != "ok")' <<<"$report"
  return 1
}

for topic in cgroup-v2 signals takeover tutorial unprivileged; do
  # shellcheck source=/dev/null
  source "$(dirname "$0")/$topic/functions.sh"
done

"$@"
