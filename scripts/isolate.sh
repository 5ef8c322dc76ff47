#!/usr/bin/env bash
# isolate.sh COMMAND...: runs the command with a network and a /run/warren of its own, as root. Tests then neither meet
# nor change the ports, firewall rules, sockets and data of a Warren that is installed on this machine.
set -euo pipefail
[ "$1" = --inside ] || exec unshare --mount --net --propagation slave "$0" --inside "$@"
shift

ip link set lo up
mkdir -p /run/warren
for directory in /run/warren /var/lib/warren; do
  [ ! -d $directory ] || mount -t tmpfs -o mode=755 tmpfs $directory
done

# /sys/class/net shows the network of the process that mounted /sys. A new mount lacks the cgroups.
mkdir /run/warren/cgroup
mount --rbind /sys/fs/cgroup /run/warren/cgroup
umount --lazy /sys
mount -t sysfs sysfs /sys
mount --move /run/warren/cgroup /sys/fs/cgroup
rmdir /run/warren/cgroup

exec "$@"
