# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# A container fills the disk beside PostgreSQL, and the machine loses power. Only commands that Warren prints lead back
# to a healthy cluster with every acknowledged row.
use full-disk
fleet_up h1
require "a small disk" make_disk h1 900M mkfs.ext4
require "a receiver listens" start_receiver h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "with images" api image load "$(debian_image postgres)" --timeout 5m
load_image h1 >/dev/null
check "and an alert" api alert add json http://h1:8000/json/ --after 0s
mkdir "$FLEET/shop"
cat >"$FLEET/shop/compose.yaml" <<END
services:
  db:
    image: postgres:debian
    restart: unless-stopped
    environment: {POSTGRES_PASSWORD: test}
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 3s, retries: 2, start_period: 5m, start_interval: 1s}
END
sql() { project shop exec -T db psql -U postgres -qAtc "$1"; }
check "PostgreSQL starts" project shop up -d --wait
check "with a table" sql 'create table records (number int)'
# insert FIRST LAST: notes each row that the database acknowledges.
insert() {
  local number
  for number in $(seq "$1" "$2"); do
    if sql "insert into records values ($number)"; then echo "$number" >>"$log/acknowledged"; fi
  done
}
check "and rows" insert 1 5
write_app "$fills_blocks"
check "a container that will leak" project app up -d
database=$(runs h1)

check "it starts to write" start_filling
check "the disk fills" eventually 120 is_full h1
check "the alert arrives and names it" eventually 90 received json 'any(tostring | test("full disk; largest: [a-z ]* app_leak.1"))'
check "more rows are written" insert 6 15
check "Warren has killed no container" still_run h1 "$database"

check "the machine loses power, and boots" reboots h1
check "the disk is full" eventually 60 is_full h1
check "status names the container" eventually 120 blames "the files of container app_leak.1"
check "its advice works" follow_advice
check "the cluster is healthy" eventually 300 shows h1 ""
has_every_row() { equal "$(sql 'select number from records' | sort | comm -13 - <(sort "$log/acknowledged"))" ''; }
check "the database answers" eventually 120 sql 'select 1'
check "with every acknowledged row" has_every_row
check "and rows from the full disk are among them" test "$(wc -l <"$log/acknowledged")" -gt 5
