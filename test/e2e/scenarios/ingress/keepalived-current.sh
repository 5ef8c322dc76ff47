# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# The floating address with the current keepalived: it moves after a power cut, and ends with its node.
keepalived_version=current
# shellcheck source=/dev/null
source "$E2E/scenarios/ingress/https.sh"
echo "        $(on "$backup" /usr/sbin/keepalived --version 2>&1 | sed -n 1p)"
check "keepalived runs" says keepalived keepalived_processes "$backup"
ends KILL "$backup"
check "reset" w "$backup" reset --yes
check "removes the address" is_unheld
check "and ends keepalived" has_no_keepalived "$backup"
