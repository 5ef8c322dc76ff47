# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# PostgreSQL under pgbench loses its node FAILOVER_ROUNDS times, by a power cut or a partition at a random moment. Its
# tables and its WAL are on different volumes, so both must be of the same moment.
use fleet probes databases failovers
API=h1

create_database() {
  postgres db main --mount more:/more && eventually 60 run_in db pg_isready -h 127.0.0.1 &&
    run_in db install -d -o postgres /more/tables && sql db "create tablespace more location '/more/tables'" &&
    run_in db pgbench -U postgres --initialize --quiet --tablespace more &&
    sql db "alter system set max_wal_size = '32MB'" && sql db 'select pg_reload_conf()'
}
commits() { sql db 'select count(*) from pgbench_history'; }
# Notes a number of commits, and a time at which they had all been made.
sample() {
  local count
  count=$(commits) && echo "$(now_ms) $count" >>"$log/samples"
}
is_under_load() { [ "$(commits)" -gt "$1" ] && sample; }
samples_until_copied() { sample && copied_since main "$1"; }
answers() { runs_on db "$API" && commits; }
has_equal_sums() {
  equal "$(sql db 'select count(*) from (
    select sum(abalance) from pgbench_accounts union select sum(tbalance) from pgbench_tellers union
    select sum(bbalance) from pgbench_branches union select sum(delta) from pgbench_history) sums')" 1
}
has_what_was_reported() {
  local reported promised found
  reported=$(date +%s%3N -d "$(volume "main-superseded-$round" .superseded.dataTime)") && found=$(commits) || return 1
  promised=$(awk -v time="$reported" '$1 <= time { count = $2 } END { print count }' "$log/samples")
  echo "$found commits, $promised promised; the data is from $((began - reported)) ms before" | tee "$log/loss"
  [ "$found" -ge "$promised" ]
}
accepts() { on "$1" timeout 2 bash -c ": </dev/tcp/$2/5432"; }

fleet_up h1 h2 h3
require "three managers run" three_managers
check "the database is made" create_database
# The limit allows for a machine that runs other scenarios.
check "it gets a standby" api volume update main --standby --every 3s --failover auto --max-freeze 30s
for round in $(seq "${FAILOVER_ROUNDS:-2}"); do
  check "round $round: a failover is possible" eventually 180 standby_is main .autoReady
  [ "$failed" = 0 ] || break
  old=$(node_of db)
  address=$(addresses db)
  API=$(volume main .standbyStatus.nodeId)
  : >"$log/samples"
  before=$(commits)
  start_pgbench 50
  check "the database is under load" eventually 60 is_under_load "$before"
  check "a copy is made" eventually 120 samples_until_copied "$(($(now_ms) + 1000))"
  check "its own host reaches it" eventually 20 accepts "$old" "$address"
  began=$(($(now_ms) + RANDOM % 4000))
  while [ "$(now_ms)" -lt $began ]; do sample || true; done
  # The first two rounds have one fault of each kind.
  if (((round <= 2 ? SEED + round : RANDOM) % 2)); then fault="cut"; else fault=power_off; fi
  began=$(now_ms)
  "fleet_$fault" "$old"
  check "after the $fault of $old it answers on $API" eventually 180 answers
  took=$(($(now_ms) - began))
  [ $fault = power_off ] || check "and no longer on $old" cannot_open_tcp accepts "$old" "$address"
  check "with equal sums" has_equal_sums
  check "and every commit up to the reported time" has_what_was_reported
  [ "$failed" = 0 ] || break
  echo "        after $took ms; $(cat "$log/loss")"
  if [ $fault = power_off ]; then fleet_boot "$old" && launches "$old" start; else fleet_heal "$old"; fi
  check "$old returns" eventually 120 all_are_back
  check "its data is deleted" eventually 60 api volume delete --now {main,more}-superseded-"$round"
done
fleet_down
