# shellcheck shell=bash
# Signals between the processes of one container.

# With this setting, which Ubuntu turns on, the kernel adds the container's profile to the label "unconfined" of a
# process that runc starts in a running container, instead of replacing that label. runc has that label only without
# a profile of its own, as when it is installed at a path that the system's profile does not name.
stack_labels() {
  sysctl --write kernel.apparmor_restrict_unprivileged_unconfined=1
  apparmor_parser --remove /etc/apparmor.d/runc
}
unstack_labels() {
  sysctl --write kernel.apparmor_restrict_unprivileged_unconfined=0
  apparmor_parser --add /etc/apparmor.d/runc
}
exec_label_is_stacked() { warren service exec --timeout 5m web -- cat /proc/self/attr/current | grep -F '//&'; }

exec_signals() { warren service exec --timeout 5m web -- sh /test/signals/signal.sh; }
health_check_signals() {
  local status=0
  warren compose -f /srv/test/guest/signals/compose.yaml up --wait --wait-timeout 300 || status=$?
  warren compose -f /srv/test/guest/signals/compose.yaml down
  return $status
}
denied_no_signal() { lacks 'DENIED.*operation="\(signal\|ptrace\)".*warren-default' journalctl --boot --quiet; }
