# shellcheck shell=bash disable=SC2154
# The host is a laptop with only the client. It makes a cluster of two VMs that have ufw, and upgrades it.
# shellcheck source=test/vm/laptop.sh
source "$here/laptop.sh"
create=(client cluster create prod root@192.168.78.2 root@192.168.78.3 --yes --package "$package")
fresh_server() {
  vm sh -c '! command -v warren || { systemctl stop warren; warren reset --yes --volumes; apt-get -y purge warren; }' &&
    vm sh -c 'ufw --force reset && ufw allow ssh && ufw --force enable'
}
names_blocked_port() { ! "${create[@]}" >"$laptop/said" 2>&1 && grep 'port 8080 of vm .* from second' "$laptop/said"; }
containers() { client service ps web -o json | jq -r '.[].status | "\(.containerId) \(.pid)"'; }

require "the first VM is a fresh server with ufw" fresh_server
require "a second VM boots" second_boot
require "and is one too" second fresh_server
check "a port that ufw blocks is named with both ends" names_blocked_port
require "--open-firewall creates the cluster" "${create[@]}" --open-firewall
check "ufw admits only the other node" \
  vm sh -c 'ufw status | grep "8080.* 192.168.78.3" && ! ufw status | grep 8080.*Anywhere'
require "an image is loaded" client image load "$work/files/web.tar"
require "a service runs on both" client service create web --image web:demo --mode global --publish 8088:80
for machine in "" second; do check "its port answers" $machine port_answers; done
before=$(containers)
check "an upgrade restarts both daemons" client cluster upgrade --reinstall --yes --package "$package"
check "and no container" test "$(containers)" = "$before"
second_power_off
