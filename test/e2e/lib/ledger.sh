# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# A database that acknowledges a row once it is synced, and a client that records each acknowledgement. What a failover
# has lost is then known without asking Warren. The fleet needs the host "client".
use data failovers

# Serves /cgi-bin/add?ROW and /cgi-bin/rows, and keeps the rows in /rows.
ledger_program='cd /www/cgi-bin
printf "%s\n" "#!/bin/sh" "echo \$QUERY_STRING >>/rows/rows && busybox sync /rows/rows && echo && echo stored" >add
printf "%s\n" "#!/bin/sh" "echo && cat /rows/rows" >rows
busybox chmod +x add rows
trap exit TERM
httpd -f -p 80 -h /www &
wait'
acknowledged=$log/acknowledged

# create_ledger NODE [OPTIONS...]: the service db on port 8088 of every node, with the volume rows on that one.
create_ledger() {
  api volume create rows --node "$1" &&
    create db --mount rows:/rows --publish 8088:80,mode=mesh --stop-timeout 5s "${@:2}" -- sh -c "$ledger_program"
}
# protect_ledger NODE [OPTIONS...]: returns when the standby on that node could take over by itself.
protect_ledger() {
  api volume update rows --standby --standby-node "$1" --every 2s --failover auto "${@:2}" && can_fail_over_to "$1"
}
can_fail_over_to() { eventually 120 standby_is rows ".autoReady and .nodeId == \"$1\""; }

# start_writing HOST...: five rows a second, until stop_writing. After a failure the client tries the next host.
start_writing() {
  rm -f "$log/stop-writing"
  on client python3 -c 'import http.client, os, sys, time
stop, *hosts = sys.argv[1:]
while not os.path.exists(stop):
    row = time.time_ns() // 1_000_000
    connection = http.client.HTTPConnection(hosts[0], 8088, timeout=1)
    try:
        connection.request("GET", f"/cgi-bin/add?{row}")
        is_stored = connection.getresponse().read() == b"stored\n"
    except (OSError, http.client.HTTPException):
        is_stored = False
    connection.close()
    if is_stored:
        print(row, flush=True)
    else:
        hosts.append(hosts.pop(0))
    time.sleep(0.2)' "$log/stop-writing" "$@" >>"$acknowledged" 2>>"$log/client.log" &
  writer_pid=$!
  takes_writes 60
}
stop_writing() { touch "$log/stop-writing" && wait "$writer_pid"; }

# A row is the time of its request, in milliseconds.
has_row_after() { [ "$(tail -n 1 "$acknowledged")" -gt "$1" ]; }
# takes_writes SECONDS: a new row is acknowledged within that time.
takes_writes() { eventually "$1" has_row_after "$(now_ms)"; }
# longest_gap SINCE: between two acknowledged rows, in milliseconds.
longest_gap() {
  awk -v since="$1" '$1 > since && last && $1 - last > gap { gap = $1 - last } { last = $1 } END { print gap + 0 }' \
    "$acknowledged"
}

# lost_rows HOST: the acknowledged rows that the database behind that host's port lacks.
lost_rows() {
  local expected stored
  expected=$(sort "$acknowledged")
  stored=$(on client curl -fsS --noproxy '*' -m 10 "http://$1:8088/cgi-bin/rows") || return 1
  comm -23 <(echo "$expected") <(sort <<<"$stored")
}
# has_rows_until HOST MILLISECONDS: it has each row that was acknowledged before that time.
has_rows_until() {
  local lost
  lost=$(lost_rows "$1") && equal "$(awk -v until="$2" '$1 && $1 < until' <<<"$lost" | xargs)" ''
}
has_all_rows() { eventually 30 has_rows_until "$1" "$(now_ms)"; }

# stays_on NODE SECONDS: no failover begins in that time.
stays_on() {
  local end=$((SECONDS + $2))
  while [ $SECONDS -lt $end ]; do
    api volume inspect rows -o json | tee /dev/stderr |
      jq -en --arg node "$1" 'input | .nodeId == $node and .standbyStatus.state != "promoting"' || return 1
    sleep 2
  done
}

# A machine without power closes no connection.
unplug() { fleet_cut "$1" && fleet_power_off "$1"; }
turn_off() { begin_shutdown "$1" && eventually 120 is_off "$1" && unplug "$1"; }
# plug_in HOST: boots it, without its daemon.
plug_in() {
  local address host
  boot "$1"
  # Unlike a real one, its link has a new MAC address.
  while read -r address host; do
    [ ! -e "$FLEET/$FABRIC-$host/pid" ] || on "$host" ip neighbour flush dev eth0
  done <"$FLEET/hosts"
}
turn_on() { plug_in "$1" && with_systemd_stub starts "$1" start; }
