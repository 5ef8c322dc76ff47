# shellcheck shell=bash disable=SC2034
# suite: soak
# time limit: 3600
# Release 0.2.0 stored the credentials of a volume in the clear. An upgrade seals them, and restarts nothing.
use credentials
current=$WARREN
WARREN=$(released_binary 0.2.0)
require "a cluster of 0.2.0 begins" credentials_cluster_up
check "a stack with a password" deploy clear-one 1
check "mounts it" mounted_with clear-one
check "0.2.0 has it in a backup" backup_has clear-one
check "in the journal" journal_has clear-one
check "and in containerd" memos_have clear-one
before=$(runs h2)

for host in h2 h1; do require "$host stops" ends TERM $host; done
WARREN=$current
for host in h1 h2; do require "$host is upgraded" starts $host start; done
check "the manager seals it" eventually 30 lacks clear-one new_backup
check "the worker's journal has it no more" eventually 30 finds_nothing journal_has clear-one
check "nor has containerd" eventually 30 lacks clear-one memos
check "which still has the tasks" memos_have 'ann:\*\*\*@nas'
check "the same file deploys" deploy clear-one 1
check "a deploy takes another password" says 'new credentials' deploy clear-two 1
check "nothing was restarted" eventually 20 still_run h2 "$before"
check "no answer has a password" lacks clear- shown

fleet_power_off h2
fleet_boot h2
fleet_cut h2
check "the worker starts with no manager" starts h2 start
check "and mounts with the new password" eventually 60 mounted_with clear-two
fleet_down
