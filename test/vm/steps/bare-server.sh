# shellcheck shell=bash disable=SC2154
# A server with none of the package's dependencies, and with no package lists yet, becomes a cluster through SSH.
# shellcheck source=test/vm/laptop.sh
source "$here/laptop.sh"
programs=(containerd runc nft ip conntrack restic rsync tini)
# shellcheck disable=SC2016 # expanded in the VM
installed_programs() { vm sh -c 'for name; do ! command -v "$name" >/dev/null || echo "$name"; done' - "$@" | xargs; }

require "a fresh VM boots" vm_boot_fresh
require "it has none of the programs that a node runs" test "$(installed_programs "${programs[@]}")" = ""
require "cluster create installs the package" client cluster create prod "root@$address" --yes --package "$package"
check "and those programs" test "$(installed_programs "${programs[@]}")" = "${programs[*]}"
require "an image is loaded" client image load "$work/files/web.tar"
require "a service runs" client service create web --image web:demo --init --publish 8088:80
check "its port answers" port_answers
check "doctor finds no fault" vm warren doctor
