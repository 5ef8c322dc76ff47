# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# `backup restore` of each kind of data: in place, after its deletion, and after the loss of its node.
use data
require "a cluster with two workers" data_cluster_up
echo 'a long password for the test' >"$FLEET/password"
kinds=(named anonymous relative absolute)
mark_all() { run shop_app "for kind in ${kinds[*]}; do echo $1 >/\$kind/marker; done"; }
all_have() { eventually 60 prints shop_app 'cat /*/marker | xargs' "$1 $1 $1 $1"; }
attributes() {
  on "$(node_of shop_app)" python3 -c '
import os, sys
for path in (top + name for top in sys.argv[1:] for name in ("", "/tool", "/link")):
    s = os.lstat(path)
    print(s.st_uid, s.st_gid, oct(s.st_mode), s.st_nlink, os.listxattr(path))' "$(named)" /srv/shop/files
}
named() { echo "/var/lib/warren/volumes/$(volume shop_rows .dataId)/data"; }

compose h2:shop "$(svc app 'rows:/named, /anonymous, ./files:/relative, /srv/absolute:/absolute')" 'volumes: {rows: }'
check "a service with each kind of data" deploy h2:shop shop
mark_all first
for directory in "$(named)" /srv/shop/files; do
  on h2 env -C "$directory" sh -ec 'touch tool; ln tool hard; ln -s tool link; chown -h 70:71 . tool link
    chmod 4750 tool; chmod 2770 .
    python3 -c "import os; [os.setxattr(path, \"user.a\", b\"1\") for path in (\".\", \"tool\")]"'
done
before=$(attributes)
check "a restore needs a destination" refuses 3 'backup add' api backup restore shop_rows
check "the absolute path is covered" api volume update /srv/absolute --backup
check "a destination" api backup add disk "$FLEET/repository" --password-file "$FLEET/password"
check "a backup" api backup run

echo "  -- in place"
mark_all second
check "an unknown volume is refused" refuses 3 'has no backup' api backup restore nothing
check "and so is a time before the backup" refuses 3 'none that old' api backup restore shop_rows --at 24h
check "it asks first" refuses 1 'not confirmed' api backup restore shop_rows </dev/null
check "--as makes a copy" api backup restore shop_rows --as copy --node h3
check "on that node" is_in first h3:volume
check "and leaves the service alone" all_have second
check "one volume is restored" tell api backup restore shop_rows --yes
check "with the rest of its service" all_have first
check "owners, modes, links and attributes are back" equal "$(attributes)" "$before"
check "the replaced data is in the trash" is_in second "h2:trash h2:trash h2:trash h2:trash"
read -ra undo < <(sed -n 's/.*volume shop_rows is in the trash.*: warren //p' "$log/told")
check "the printed command" api "${undo[@]}"
check "undoes it" has shop_app /named second

echo "  -- a deleted stack"
check "the stack is deleted with its volumes" api stack delete shop --volumes --now
on h2 rm -r /srv/shop/files /srv/absolute
check "its data is restored" api backup restore --stack shop --yes
check "it is deployed again" deploy h2:shop shop
check "and has all of it" all_have first

echo "  -- a lost node"
mark_all third
fleet_power_off h2
check "the node is down" eventually 60 node_is h2 DOWN
check "the data is restored on another" says 'on node h2 stays there' api backup restore shop_rows --yes
check "where the service runs" eventually 30 runs_on shop_app h3
check "with all of it" all_have first
boot h2
check "the node returns" starts h2 start
check "its container ends" eventually 60 still_run h2 ""
check "its newer data is kept" is_in third "h2:path h2:path h2:volume h2:volume"
check "another deploy" deploy h2:shop shop
check "keeps the restored data" all_have first
