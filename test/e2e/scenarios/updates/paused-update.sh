# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# An update has failed, and the old task keeps serving. It still does after a reboot, a power cut and a restart.
use fleet probes
API=h1
fleet_up h1
require "a cluster begins" with_systemd_stub starts h1 cluster init --node-id h1
require "with an image" load_image h1
deploy() {
  cat >"$FLEET/compose.yaml" <<END
services:
  web:
    image: web:demo
    restart: always
    ports: ["8081:80"]
    stop_grace_period: 0s
    command: [sh, -c, '$1']
END
  api stack deploy -c "$FLEET/compose.yaml" shop "${@:2}"
}
serves() { eventually 30 says good on h1 curl -fsS -m 2 http://h1:8081/; }
check "a good version" deploy 'mkdir -p /w; echo good >/w/index.html; exec busybox httpd -f -h /w'
check "and one that crashes" refuses 1 'is paused' deploy 'exit 3'
check "the good one serves" serves
begin_shutdown h1
require "the machine shuts down" eventually 60 is_off h1
for event in reboot 'power cut'; do
  fleet_power_off h1
  fleet_boot h1
  require "it starts again" starts h1 start
  check "and after a $event" serves
done
check "a restart" api service restart shop_web --detach
check "keeps it too" serves
check "a rollback" api stack rollback shop
check "ends the update" eventually 30 runs_containers h1 1
check "with the good one" serves
