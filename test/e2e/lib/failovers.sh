# shellcheck shell=bash disable=SC2154
# What the scenarios of standbys and failovers share.
use fleet probes programs

has_standby() { standby_is "$1" ".state == \"ok\" and .nodeId == \"$2\""; }
# copied_since VOLUME MILLISECONDS: its standby has all writes up to that time.
copied_since() { standby_is "$1" ".age != null and (.age | rtrimstr(\"s\") | tonumber) * 1000 < $(($(now_ms) - $2))"; }
awaits_copy() { eventually 120 copied_since "$1" "$(now_ms)"; }
# has_condition KIND PATTERN
has_condition() { has_such_condition true "$@"; }
has_no_condition() { has_such_condition false "$@"; }
# has_such_condition true|false KIND PATTERN
has_such_condition() {
  status_holds "any(.conditions[]?; .kind == \$kind and (.summary | test(\$text))) == $1" \
    --arg kind "$2" --arg text "$3"
}
# claims_no_loss VOLUME NODE: its last failover was from that node, and lost nothing.
claims_no_loss() {
  standby_is "$1" ".lastFailover | .fromNodeId == \"$2\" and .dataTime == null" && has_no_condition failed-over ''
}

# three_managers: h1 to h3, each with the PostgreSQL image.
three_managers() {
  local host token image
  starts h1 cluster init --node-id h1 && token=$(w h1 cluster join-token manager -q) || return 1
  for host in h2 h3; do starts $host manager join --leader h1:8080 --token "$token" --node-id $host || return 1; done
  image=$(debian_image postgres)
  for host in h1 h2 h3; do c $host images import "$image" || return 1; done
  eventually 60 all_are_back
}
all_are_back() {
  api cluster info -o json | jq -e '[.servers[] | select(.suffrage == "SUFFRAGE_VOTER")] | length == 3' &&
    api node list -o json | jq -e 'all(.state == "NODE_STATE_READY")'
}
