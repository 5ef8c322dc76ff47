# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# Paths whose backup must fail: one contains the repository, one has lost an inner disk, and one was replaced.
use fleet probes
fleet_up h1
API=h1
site=$FLEET/site
mkdir -p "$site"/{disk,backups} "$FLEET/outside"
ln -s "$site/backups" "$FLEET/link"
echo 'a password for tests' >"$FLEET/password"
adds() { api backup add "$@" --password-file "$FLEET/password"; }
on h1 mount -t tmpfs tmpfs "$site/disk"
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
check "a service has a path and a volume" service app --mount "$site:/site" --mount rows:/rows
check "the path is covered" api volume update "$site" --backup

check "a repository inside it is refused" refuses 2 "is inside $site" adds inner "$site/backups"
check "a link hides that from the manager" adds linked "$FLEET/link"
api backup run -o json >"$log/run.json" 2>/dev/null || true
check "the node fails that path" jq -e 'any(.result.error // "" | contains("contains the repository"))' "$log/run.json"
check "and saves the volume" jq -e 'any(.name == "rows" and (.result.snapshotId | length > 0))' "$log/run.json"

check "a repository elsewhere is accepted" adds outer "$FLEET/outside"
check "and takes the path" api backup run --destination outer
api service stop app >/dev/null
on h1 umount "$site/disk"
check "without the inner disk it fails" refuses 1 "$site/disk was a mount point" api backup run --destination outer
on h1 rmdir "$site/disk"
check "until the mount point is removed" api backup run --destination outer

check "the service starts" api service start app
mv "$site" "$site.old"
mkdir "$site"
check "a directory that was replaced under it fails" \
  refuses 1 "was replaced while app runs" api backup run --destination outer
mv -T "$site.old" "$site"
check "until it is back" api backup run --destination outer
