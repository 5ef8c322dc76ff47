# shellcheck shell=bash
# Compose commands on one of several projects, and the wait of an update with and without --no-monitor.
machine_boot

# project NAME PORT: its page and its log show $VERSION.
project() {
  mkdir -p "$MACHINE/$1/site"
  cat >"$MACHINE/$1/compose.yaml" <<END
services:
  web:
    image: web:demo
    environment: [VERSION]
    command: [sh, -c, 'echo \$\$VERSION; echo \$\$VERSION >/site/index.html; exec httpd -f -p 80 -h /site']
    ports: ["$2:80"]
    volumes: [./site:/site]
    stop_grace_period: 0s
  idle: {image: "web:demo", stop_grace_period: 0s}
END
}
# compose NAME VERSION ARGUMENT...
compose() { in_machine env -C "$MACHINE/$1" "VERSION=$2" "$WARREN" compose "${@:3}" </dev/null; }
serves() { equal "$(in_machine curl -fsS -m 2 --noproxy '*' "127.0.0.1:$1")" "$2"; }
rollout_is() { equal "$(warren service inspect shop_web -o json | jq -r '.. | .rollout?.state // empty')" "ROLLOUT_STATE_$1"; }
lists() { equal "$(compose shop one ps --format '{{.Name}}' | xargs)" "$1"; }

require "a cluster begins" start_warren
require "the image is loaded" warren image load "$MACHINE/web.tar"
project shop 8101
project shop_2 8102
check "a project is deployed" compose shop one up -d
check "and another whose name begins alike" compose shop_2 other up -d
check "it serves from its own directory" eventually 20 serves 8101 one
check "which is the original" equal "$(cat "$MACHINE/shop/site/index.html")" one
check "ps lists only its containers" lists "shop-idle-1 shop-web-1"
check "logs has only its lines" equal "$(compose shop one logs --no-log-prefix)" one

echo "  -- a changed variable"
check "up shows why it waits" says 'shop_web.1: started; checking that it stays up for 5s' compose shop two up -d
check "and returns when the update has ended" rollout_is COMPLETED
check "the new version serves" serves 8101 two
check "--no-monitor does not report the update as done" \
  says 'Update of shop_web has started its containers' compose shop three up -d --no-monitor
check "the new version serves" eventually 20 serves 8101 three
check "the managers end the update" eventually 30 rollout_is COMPLETED
check "--no-monitor is refused with --rehearse" refuses 1 'leave --no-monitor out' compose shop three up -d --no-monitor --rehearse

echo "  -- a start-first update, and a slow stop"
mkdir -p "$MACHINE/blog/flags"
cat >"$MACHINE/blog/compose.yaml" <<'END'
services:
  web:
    image: web:demo
    environment: [VERSION]
    command: [sleep, "4242"]
    expose: [80]
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 1h}}
  slow:
    image: web:demo
    ports: ["8103:80"]
    volumes: [./flags:/flags]
    stop_grace_period: 0s
    pre_stop: [{command: [sh, -c, 'echo >/flags/stopping; until [ -e /flags/go ]; do sleep 0.1; done']}]
END
check "a project is deployed" compose blog one up -d
check "--no-monitor does not wait for the old container" says 'old ones may serve' compose blog two up -d --no-monitor
check "which runs beside the new one" equal "$(in_machine pgrep -cxf 'sleep 4242')" 2
compose blog two restart slow >/dev/null 2>&1 &
restart=$!
check "a restart runs the hook" eventually 30 test -e "$MACHINE/blog/flags/stopping"
check "meanwhile the port takes no request that the stop would cut" \
  refuses 7 'Failed to connect' in_machine curl -sS -m 2 --noproxy '*' 127.0.0.1:8103
touch "$MACHINE/blog/flags/go"
wait "$restart"
check "afterwards it serves again" eventually 20 serves 8103 '<h1>Hello from Warren</h1>'

check "the project is taken down" compose shop three down
check "the other still serves" serves 8102 other
