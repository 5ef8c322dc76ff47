# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A worker that joins with --detach and then gets no session says why, and leaves nothing behind.
use fleet probes
fleet_up h1 h2
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
token=$(api cluster join-token worker -o json | jq -r .token)

# A stand-in for systemd. The manager's ports close between the join and the start of the unit.
mkdir "$log/bin"
cat >"$log/bin/systemctl" <<'END'
#!/bin/bash
cd /run/systemd || exit
case $* in
  *LoadState*) echo loaded ;;
  *StatusText*)
    nft list tables >tables
    sed -n 's/^STATUS=//p' status | tail -1
    ;;
  start*)
    iptables -A OUTPUT -o eth0 -p tcp -j REJECT --reject-with tcp-reset
    exec </dev/null >status 2>log
    setsid python3 -uc 'import socket
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind("notify")
while True: print(s.recv(4096).decode())' &
    until [ -S notify ]; do sleep 0.1; done
    NOTIFY_SOCKET=$PWD/notify setsid env -u WARREN_NEW_NODE "$WARREN" start >/dev/null &
    echo $! >pid
    ;;
  disable*)
    kill "$(cat pid)"
    while [ -e "/proc/$(cat pid)/exe" ]; do sleep 0.1; done
    ;;
esac
END
chmod +x "$log/bin/systemctl"
on h2 mkdir -p /run/systemd/system
detach() {
  on h2 env "PATH=$log/bin:$PATH" "WARREN=$WARREN" "$WARREN" \
    worker start --manager h1:8080 --node-id h2 --token "$token" --detach >"$log/detach" 2>&1
}
check "the command fails" exits_with 6 detach
check "with the session's error" says "last error: h1:8080: connection refused" cat "$log/detach"
check "and what is left to do" says "warren node remove h2 --force" cat "$log/detach"
check "the daemon had made rules" on h2 grep warren /run/systemd/tables
# warren_no_router stays as long as forwarding does. It is there only if the test's host had forwarding off.
traces() { on h2 sh -c 'ip -o link; nft list ruleset' | grep warren | grep -v warren_no_router; }
check "no link, table or rule is left" equal "$(traces)" ""
check "the advice works" api node remove h2 --force
on h2 iptables -F OUTPUT
check "and the machine can join again" starts h2 worker start --manager h1:8080 --node-id h2 --token "$token"
