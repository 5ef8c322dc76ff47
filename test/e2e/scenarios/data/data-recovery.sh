# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Rules 1 and 2 of docs/design/data.md after a reboot without the data disk, a restore, and the loss of a node.
use data
require "a cluster with two workers" data_cluster_up
only_h2='placement: {constraints: [node.id==h2]}'

echo "  -- a reboot with no manager"
mkdir -p "$MACHINE"/disks/{below,point}
mount_disks() { on h2 mkdir -p /srv/{disk,point} &&
  on h2 mount --bind "$MACHINE/disks/below" /srv/disk && on h2 mount --bind "$MACHINE/disks/point" /srv/point; }
mount_disks
compose h2:boot "$(svc below /srv/disk/db:/d)" "$(svc point /srv/point:/d)" "$(svc relative ./data:/d)" \
  "$(svc named rows:/d "$only_h2")" "$(svc anonymous /d "$only_h2")" 'volumes: {rows: }'
check "a stack with each kind of mount" deploy h2:boot boot
kinds=(anonymous below named point relative)
for kind in "${kinds[@]}"; do mark "boot_$kind" /d "$kind"; done
# What the containers on h2 see, by their processes: it needs no manager.
sees() {
  equal "$(for pid in $(runs h2 | cut -d' ' -f2); do
    on h2 cat "/proc/$pid/root/d/marker" 2>/dev/null || echo none
  done | sort | xargs)" "$*"
}
ends TERM h1
fleet_power_off h2
boot h2
mount_disks
launches h2 start
check "every task starts with its data" eventually 60 sees "${kinds[@]}"

echo "  -- a reboot without the data disks"
fleet_power_off h2
boot h2
mkdir "$MACHINE/disks/volumes"
on h2 mount --bind "$MACHINE/disks/volumes" /var/lib/warren/volumes
launches h2 start
check "only the task whose disk is there starts" eventually 60 sees relative
check "the manager returns" starts h1 start
check "a path on the disk waits" eventually 40 waits boot_below '/srv/disk/db had data.*mounted'
check "and so does the mount point itself" eventually 20 waits boot_point '/srv/point had data.*mounted'
check "a named volume" eventually 20 waits boot_named 'boot_rows'
check "and an anonymous one" eventually 20 waits boot_anonymous 'volume'
check "nothing else has started" sees relative
check "no directory was made" \
  equal "$(on h2 find /srv/disk /srv/point -mindepth 1)$(find "$MACHINE/disks/volumes" -name data)" ""
on h2 umount /var/lib/warren/volumes
mount_disks
check "with the disks, they start by themselves" eventually 90 sees "${kinds[@]}"
api stack delete boot >/dev/null 2>&1

echo "  -- an older backup"
api volume create moved --node h2 >/dev/null
api volume create late --node h3 >/dev/null
check "a volume" create moved --mount moved:/d
mark moved /d before
create updated --mount updated:/d >/dev/null 2>&1
mark updated /d updated
check "a backup" api cluster backup "$log/backup"
api service update updated --force >/dev/null 2>&1
check "the volume moves" api volume move moved --to h3
mark moved /d after
for name in late unknown; do
  create $name --mount $name:/d >/dev/null 2>&1
  mark $name /d $name
done
home=$(node_of unknown)
check "the backup is restored" restore "$log/backup" m2
check "the service has the newest data" has moved /d after
check "on the node that it moved to" runs_on moved h3
check "a task that was replaced since starts again" has updated /d updated
mkdir "$MACHINE/import" && echo imported >"$MACHINE/import/marker"
tar -C "$MACHINE/import" -cf "$MACHINE/import.tar" .
check "an import does not overwrite what was written since" refuses 4 'nothing was imported' \
  api volume import late "$MACHINE/import.tar"
check "which stays" is_in late h3:volume
check "nor does it hide a volume that the backup lacks" refuses 4 'nothing was imported' \
  api volume import unknown "$MACHINE/import.tar"
check "a service that names that volume" tell create unknown --mount unknown:/d
check "is told of its data" told "volume unknown on node $home, with its data"
check "and has it" has unknown /d unknown
api service delete unknown >/dev/null 2>&1

echo "  -- a lost node"
compose laptop:lost "$(svc db /srv/lost:/d)"
put h3 lost/marker lost
deploy laptop:lost lost >/dev/null 2>&1
api node drain h2 --force >/dev/null 2>&1
IMAGE=web:volume create cache --replicas 2 >/dev/null 2>&1
api node activate h2 >/dev/null
mark cache /www cache
fleet_power_off h3
check "a volume's task waits, and says where the data is" \
  eventually 30 says 'h3 is down; it waits, because volume moved is there' api service ps moved
check "and so does a path's" says '/srv/lost is there' api service ps lost_db
check "replicas with anonymous volumes fail over" eventually 30 runs_on cache 'h2 h2'
check "and say what they left" says 'on node h3' running cache '.[0].volumeNote'
api stack delete lost >/dev/null 2>&1
check "a deploy meanwhile warns" says '/srv/lost on node h3, which is down' deploy laptop:lost lost --detach
check "and waits" eventually 20 waits lost_db h3
boot h3
check "the node returns" starts h3 start
check "the path has its data" has lost_db /d lost
check "prune" api volume prune --yes
check "keeps the anonymous volume that the failover left" is_in cache h3:volume

echo "  -- another name"
ends TERM h3
servers=$(on h3 pgrep -x httpd | xargs)
check "the machine leaves while its daemon is stopped" w h3 leave --force
check "it joins under another name" join h3 e3
live_servers() { on h3 ps -o stat= -p "$servers" | grep -v Z; }
have_ended() { [ -n "$servers" ] && finds_nothing live_servers; }
check "its old containers end" eventually 30 have_ended
check "the tasks wait" eventually 20 waits moved h3
check "the stack is deployed again" says 'node e3' deploy laptop:lost lost
check "and has its data" has lost_db /d lost
unknown=$(api volume list -o json | jq -r '.[] | select(.unknown and .name == "moved").id')
check "the volume is adopted" api volume adopt "$unknown"
check "and its task starts with no other change" has moved /d after
