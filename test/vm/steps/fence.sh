# shellcheck shell=bash
check "the kernel closes a fence when its timer runs out" vm sh /srv/test/guest/fence/check.sh
