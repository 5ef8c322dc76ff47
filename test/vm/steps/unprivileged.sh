# shellcheck shell=bash
# One node in an unprivileged LXC container. The VM is the container's host, and later a second node.
require "a fresh VM boots" vm_boot_fresh
require "it starts an LXC container with nesting" guest start_lxc
require "the container boots" unprivileged vm_await_boot ''
require "it is unprivileged, with 65,536 ids" unprivileged guest is_unprivileged
unprivileged follow_tutorial
check "doctor accepts the container" unprivileged guest doctor_says nesting ok
check "doctor finds the kernel's WireGuard" unprivileged guest doctor_says WireGuard ok
# The stack's health check would slow down the rest, and a second node could not pull the ingress's image.
require "the stack and the ingress are removed" unprivileged guest typed 'warren compose down; warren ingress disable'

require "the package installs on the host" guest install_package
token=$(unprivileged vm warren cluster join-token worker -q)
require "the host joins" vm warren worker start --manager 192.168.80.2:8080 --token "$token" --detach
require "a stack deploys" unprivileged guest deploy_stack
check "it has a replica on each node" unprivileged guest eventually shop_runs_on "server1 vm"
check "the container reaches the host's replica over the mesh" \
  unprivileged guest eventually fetches shop_db http://web.vm/

require "the container restarts without nesting" guest restart_lxc_without_nesting
check "doctor says that it lacks nesting" guest attached doctor_says nesting failure
