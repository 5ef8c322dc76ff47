# shellcheck shell=bash disable=SC2016,SC2154
# A user who is not root follows a checkout: a push deploys, and whoever else could write the files stops that.
use git-remote
machine_boot
mkdir -p "$MACHINE"/etc/{upper,work}
on_host mount -t overlay -o "lowerdir=/etc,upperdir=$MACHINE/etc/upper,workdir=$MACHINE/etc/work" overlay /etc
start_surroundings
require "a git server runs" git_remote_start
on_host sh -ec 'groupadd -f warren; useradd --no-log-init -d /srv -G warren owner; install -d -o owner /srv/apps'
on_host install "$WARREN" /srv/warren
require "Warren starts" warren_start
require "it has the image" warren_load "$MACHINE/web.tar"
as_owner() { on_host setpriv --reuid owner --regid owner --init-groups env -C /srv/apps HOME=/srv "$@"; }
follow() { as_owner /srv/warren stack follow /srv/apps "$@"; }

write shop/compose.yaml 'services:
  web:
    image: web:demo
    command: [sh, -c, "mkdir /site; cat /shop.conf >/site/conf; echo ${WORD} >/site/word; exec httpd -f -h /site"]
    volumes: [./shop.conf:/shop.conf]
    ports: ["8001:80"]
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 0s}}'
write shop/shop.conf one
write .gitignore .env
push "Add the shop"
as_owner git clone --quiet git://outside.test/apps.git .
as_owner sh -c 'echo WORD=untracked >shop/.env; echo "touch /srv/apps/hooked" | install /dev/stdin .git/hooks/post-merge'

check "a new project is named" says 'no stack follows shop/compose.yaml' follow
check "and deployed by hand" as_owner /srv/warren stack deploy -c shop/compose.yaml
write shop/shop.conf two
push "Change the configuration"
check "a dry run names the stack" says 'Would deploy stack shop' follow --dry-run
check "and merges nothing" equal "$(as_owner cat shop/shop.conf)" one
check "root is refused" refuses 7 'belongs to owner' cli stack follow /srv/apps
check "a pass" says 'Stack deployed: shop' follow
check "brings the file through a writable mount" serves 8001 conf two
check "and keeps .env" serves 8001 word untracked
check "runs no hook" on_host test ! -e /srv/apps/hooked
check "and the list has its commit" listed shop commit "$(pushed)"
check "the next pass does nothing" lacks Deploying follow
as_owner sh -c 'echo mine >shop/shop.conf'
write shop/shop.conf three
push "Change it again"
check "a commit that would overwrite an edit waits" refuses 1 'not in git' follow
check "under a condition" conditions_are follow-waiting
check "--deploy ends the wait" says 'are kept in' follow --deploy shop
check "with the commit's file" serves 8001 conf three
check "and a copy of the edit" as_owner grep -r mine .git/warren-kept

as_owner chmod o+w shop/compose.yaml
check "a file that others can write is refused" refuses 1 'chmod go-w /srv/apps/shop/compose.yaml' follow
check "under a condition" conditions_are follow-refused
as_owner chmod o-w shop/compose.yaml
check "without systemd, --enable prints a line for cron" \
  says '*/10 * * * * /srv/warren stack follow /srv/apps --rehearse' follow --enable --every 10m --rehearse
check "and says who is root" grep -F 'whoever can push' <<<"$last_output"
check "a pass ends the condition" follow
check "so all is healthy" conditions_are ''
check "--disable" follow --disable
check "ends it" listed shop follow ''
