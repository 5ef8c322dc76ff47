# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# PostgreSQL is process 1, and takes an orphan that died by a signal for a crashed server process.
use fleet probes programs
fleet_up h1
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "with PostgreSQL" api image load "$(debian_image postgres)" --timeout 5m
mkdir "$MACHINE/shop"
cat >"$MACHINE/shop/compose.yaml" <<'END'
services:
  db:
    image: postgres:debian
    environment: {POSTGRES_PASSWORD: test, PGUSER: postgres}
    healthcheck: {test: "echo >>/tmp/checks; sh /tmp/check", interval: 1s, timeout: 1s, retries: 1000, start_period: 1h}
END
compose() { api compose -f "$MACHINE/shop/compose.yaml" "$@"; }
in_db() { compose exec -T db sh -c "$1" </dev/null; }
has_not_crashed() { lacks 'terminat.* by signal\|reinitializing' compose logs db; }
require "it starts" compose up -d
require "and answers" eventually 90 in_db 'pgbench -h 127.0.0.1 -i -s 3 postgres'

echo "  -- exec"
dump='pg_dump postgres | cat; touch /tmp/dumped'
compose exec -T db sh -c "$dump" </dev/null 2>/dev/null | head -1 >/dev/null || true
check "a dump whose reader leaves ends by itself" eventually 60 in_db 'rm /tmp/dumped'
for signal in INT KILL; do
  on h1 timeout -s $signal 2 "$WARREN" compose -f "$MACHINE/shop/compose.yaml" exec -T db sh -c "sleep 4; $dump" \
    </dev/null >/dev/null 2>&1 || true
  check "and so does one whose client gets SIG$signal" eventually 60 in_db 'rm /tmp/dumped'
done
sleep 30 | on h1 timeout 2 "$WARREN" compose -f "$MACHINE/shop/compose.yaml" exec -T db sh -c 'cat; touch /tmp/closed' &
disown
check "the input is closed" eventually 20 in_db 'rm /tmp/closed'
in_terminal="$WARREN compose -f $MACHINE/shop/compose.yaml exec db sh -c 'sleep 5 | cat; touch /tmp/piped; read x'"
sleep 3 | on h1 timeout -s KILL 2 script -qec "$in_terminal" /dev/null >/dev/null 2>&1 || true
check "a pipeline whose terminal closes is finished" eventually 20 in_db 'rm /tmp/piped'
check "and then hung up" eventually 20 finds_nothing on h1 pgrep -f '^sh -c sleep 5'
compose exec -T db sh -c "touch /tmp/begun; sleep 5; $dump" </dev/null >/dev/null 2>&1 &
disown
require "a dump begins" eventually 20 in_db 'rm /tmp/begun'
ends TERM h1
require "and the daemon restarts" starts h1 start
check "the dump ends by itself" eventually 60 in_db 'rm /tmp/dumped'
check "the server has not crashed" has_not_crashed

echo "  -- checks that time out"
check "the container is starved" api service update shop_db --cpus 0.05 --detach
has_checked() { [ "$(in_db 'wc -l </tmp/checks')" -ge "$1" ]; }
check "and runs" eventually 180 eval 'equal "$(running shop_db ".[0].revision")" 2 && in_db pg_isready'
for script in 'sleep 600 | cat' 'while sleep 600 | cat; true; do :; done' 'timeout 600 sleep 600' \
  'sleep 6 & exec sleep 600'; do
  in_db "echo '$script' >/tmp/check; : >/tmp/checks"
  check "$script: is ended again and again" eventually 120 has_checked 4
  check "without a crash" has_not_crashed
done
check "and checks do not pile up" test "$(on h1 pgrep -cf '^sleep 600')" -le 2
