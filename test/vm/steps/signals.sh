# shellcheck shell=bash disable=SC2154
if [ "$system" = debian-unstable ]; then
  require "the kernel stacks AppArmor labels, as on Ubuntu" guest stack_labels
  check "service exec runs under a stacked label" guest exec_label_is_stacked
fi
check "service exec signals other processes of the container" guest exec_signals
check "a health check signals other processes of the container" guest health_check_signals
check "AppArmor has denied no signal" guest denied_no_signal
[ "$system" != debian-unstable ] || require "the kernel stops stacking labels" guest unstack_labels
