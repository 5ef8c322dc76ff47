# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release and out, and fleet.sh sets log
# The dashboard in the first cluster of 0.6.0 and later. A browser is logged in as `ann`, the deployer of the stack
# `notes`. The viewer `bob` has an invitation that he has not used.
use dashboard

has_logins() { [ -f "$release/fixtures/login" ]; }

# in_browser HOST FUNCTION ARGUMENTS...: a function of dashboard.sh, against that host's dashboard and with its clock.
in_browser() {
  LD_PRELOAD=$MACHINE/clock-shift.so CLOCK_SHIFT_SECONDS=$clock_shift API=$1 dashboard_host=127.0.0.1 "${@:2}"
}

# is_logged_in HOST TOKEN NAME ROLE
is_logged_in() {
  local feed
  feed=$(in_browser "$1" feed_has "$2" cluster "\"name\":\"$3\"") && grep "\"role\":\"$4\"" <<<"$feed"
}

log_in_ann() {
  local link
  m1 certificate ca | tee "$log/ca.pem" >"$out/fixtures/authority.crt" &&
    link=$(m1 access invite ann --role deployer --stack notes -q) && in_browser h1 log_in "$link" >"$out/fixtures/login"
}

record_login() {
  require "the dashboard is enabled" m1 dashboard enable
  require "a browser logs in" log_in_ann
  require "as a deployer" is_logged_in h1 "$(<"$out/fixtures/login")" ann deployer
}

# An invitation lasts ten minutes, so it is made late and used early.
record_invitation() { require "an invitation" save fixtures/invitation m1 access invite bob --role viewer -q; }

# accept_invitation HOST
accept_invitation() { in_browser "$1" log_in "$(<"$release/fixtures/invitation")"; }
logs_bob_in() { is_logged_in "$1" "$(accept_invitation "$1")" bob viewer; }

# check_logins HOST: the browser trusts only the recorded authority.
check_logins() {
  cp "$release/fixtures/authority.crt" "$log/ca.pem"
  check "the dashboard knows the browser's login" \
    eventually 30 is_logged_in "$1" "$(<"$release/fixtures/login")" ann deployer
  $checks_all || return 0
  check "the open invitation logs a viewer in" logs_bob_in "$1"
  check "but only once" refuses 22 'was used' accept_invitation "$1"
}

check_login_acts() {
  local token stack
  token=$(<"$release/fixtures/login")
  check "the browser stops its stack" in_browser h1 acts "$token" stop-stack notes
  check "under its own name" says 'service stop' m1 audit --by ann
  for stack in wiki absent; do
    check "but not $stack, and does not learn whether that exists" \
      refuses 22 "stack $stack is outside the stacks of deployer ann" in_browser h1 acts "$token" stop-stack "$stack"
  done
  check "its login is revoked" m1 access revoke ann
  check "which ends it" eventually 20 refuses 22 revoked in_browser h1 page feeds/cluster "$token" -m 2
}
