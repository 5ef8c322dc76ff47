# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# One file with a default standby deploys on one machine, and protects all of its data once a second machine joins.
use data failovers
VOLUME=/www "$E2E/../../scripts/web-image.sh" "$MACHINE/volume.tar" web:volume
fleet_up h1 h2
mount_srv h1
require "one machine" starts h1 cluster init --node-id h1
for image in web volume; do c h1 images import "$MACHINE/$image.tar" >/dev/null; done
# site TOP-LEVEL-LINE [OPTIONS...]
site() {
  compose h1:site "$(IMAGE=web:volume svc db 'rows:/rows, ./files:/files')" "$(svc logs /srv/logs:/logs)" \
    "$(svc scratch scratch:/scratch '' 'x-warren: {standby: false}')" 'volumes: {rows: , scratch: }' "$1"
  api stack deploy -c /srv/site/compose.yaml site "${@:2}"
}
task_ids() { for name in db logs scratch; do running "site_$name" '.[].id'; done | xargs; }
default='x-warren: {standby: {failover: auto, every: 2s}}'
skips=('/rows of site_db.*no second worker' '/files of site_db.*no second worker' '/logs of site_logs.*absolute path')

check "a dry run" tell site "$default" --dry-run
check "names what the default skips" told "${skips[@]}" 'any VOLUME in the image of site_db'
check "the file deploys" tell site "$default"
check "and names it too" told "${skips[@]}"
check "nothing is wrong" status_holds '[.conditions[]?.kind | select(startswith("standby"))] == []'
for target in www rows files; do mark site_db /$target $target; done
before=$(task_ids)

require "a second machine joins" join h2 h2
check "the standby begins without a deploy" eventually 90 has_standby site_rows h2
check "for all three kinds of data" eventually 30 standby_is site_rows '(.volumes | length) == 3'
check "the next deploy" tell site "$default"
check "says why it is manual" told '/www of site_db.*only by command.*survives node h1'
check "a service that declines has none" standby_is site_scratch '. == null'
check "the key is removed" site ''
check "which ends the standby" eventually 30 standby_is site_rows '. == null'
check "and added again" site "$default"
check "no container was replaced" equal "$(task_ids)" "$before"
check "the data is copied again" eventually 90 has_standby site_rows h2

check "a switchover" api volume failover site_rows --timeout 2m </dev/null
check "moves the service" eventually 60 runs_on site_db h2
for target in www rows files; do check "with its /$target" has site_db /$target $target; done
check "and h1 has the standby" eventually 90 has_standby site_rows h1
fleet_down
