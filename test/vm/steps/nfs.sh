# shellcheck shell=bash
# A writer on the kernel's NFS client loses its link, and then its power. The first VM exports the directory from its
# own disk, with root_squash, and is the standby.
nfs() { vm bash /srv/test/guest/nfs.sh "$@"; }
returns_to_second() { nfs await_standby_on second && nfs switch_over && nfs await_writers "$1" && nfs await_standby_on vm; }

require "a fresh VM boots" vm_boot_fresh
require "the package installs" guest install_package
require "a cluster" vm warren cluster init --detach --node-down 30s
require "an image is loaded" vm warren image load /srv/web.tar --timeout 5m
require "the first VM exports a directory" nfs export_directory
require "a second VM boots" second_boot
require "the package installs there" second guest install_package
require "it mounts the directory" second nfs mount_directory
token=$(vm warren cluster join-token worker -q)
require "and joins" second vm warren worker start --manager 192.168.78.2:8080 --token "$token" --detach
require "a writer with automatic failover starts there" nfs deploy_writer
require "its standby is ready" nfs await_standby_on vm
check "the proof has left no file" nfs has_no_token

# Isolated ports reach the host, but not each other.
isolate() { for tap in tap0 tap1; do bridge link set dev $tap isolated "$1"; done; }
isolate on
require "after a cut link the first VM takes over" nfs await_writers 2
check "and the old writer is dead" second nfs has_no_writer
nfs note_files
isolate off
require "the second VM returns" nfs await_standby_on second
check "it flushes nothing that was written after its lease" nfs has_no_late_write
nfs flushed_lines | sed 's/^/        flushed at its return: /'

require "the writer moves back" returns_to_second 3
second_power_off
check "after a power cut the first VM takes over" nfs await_writers 4
