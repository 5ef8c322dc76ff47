# shellcheck shell=bash disable=SC2154
# suite: test-all
# The credentials of a volume stay sealed through a change of password and a reboot with no manager.
use credentials
require "a cluster begins" credentials_cluster_up
check "a stack with a password" deploy clear-one 2
check "mounts it" mounted_with clear-one
check "a backup does not have it" lacks clear-one new_backup
check "nor has the journal" finds_nothing journal_has clear-one
check "nor has containerd" lacks clear-one memos
check "which has the tasks" memos_have 'ann:\*\*\*@nas'
before=$(runs h2)

check "a deploy takes another password" says 'new credentials' deploy clear-two 2
check "nothing was restarted" eventually 20 still_run h2 "$before"
check "a task starts after that" deploy clear-two 3
check "the device is shown without it" grep -F 'ann:***@nas' <(shown)
check "no answer has it" lacks clear- shown

fleet_power_off h2
fleet_boot h2
fleet_cut h2
check "the worker starts with no manager" starts h2 start
check "and mounts with the new password" eventually 60 mounted_with clear-two
for host in h1 h2; do
  check "no file of $host has it" finds_nothing on $host grep -rlaD skip clear-two /var/lib/warren
done
check "nor has a log" finds_nothing grep clear- "$log"/h?.log
fleet_down
