# shellcheck shell=bash
require "a fresh VM boots" vm_boot_fresh
follow_tutorial
# The figures of docs/start/install.md, once the node is idle.
sleep 60
guest print_memory | sed 's/^/  note  /'
