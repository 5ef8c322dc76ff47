# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Servers as they are rented: behind a one-to-one NAT, with fish, ufw, a password for sudo, and an apt that is busy.
# h1 and h2 are at the provider. The worker h3 is elsewhere, and is switched off during an upgrade.
use fleet probes servers
fleet_up h1 h2 h3 laptop
fleet_site 1 h1 h2
for n in 1 2; do
  router 1 ip address add 10.250.0.1$n/24 dev wan
  router 1 nft "add chain ip router public { type nat hook prerouting priority -100; }
    add rule ip router public iifname wan ip daddr 10.250.0.1$n dnat to 192.168.1.1$n
    insert rule ip router nat oifname wan ip saddr 192.168.1.1$n snat to 10.250.0.1$n"
done
router 1 nft flush chain ip router forward
for host in h1 h2 h3; do require "$host is a fresh server" server $host; done
laptop_up
# The names that the user has for them resolve nowhere.
printf 'Host %s\n  HostName %s\n' first 10.250.0.11 second 10.250.0.12 home 10.250.0.13 >>"$MACHINE/laptop/config"
printf '127.0.0.1 localhost\n127.0.1.1 h1 h2 h3\n' >"$FLEET/hosts"

packages=$MACHINE/packages
mkdir "$packages"
download_packages "$packages" fish fish-common libpcre2-32-0 ufw
password="it's a secret"
for host in h1 h2; do
  check "$host has fish, ufw and a password" on $host bash -es "$packages" "$(openssl passwd -6 "$password")" <<'END'
for package in "$1"/*.deb; do dpkg-deb --fsys-tarfile "$package" | tar -C / -x --keep-directory-symlink; done
sed -i '/^me:/{s|/bin/bash|/usr/bin/fish|;s|:\*:|:x:|}' /etc/passwd
echo "me:$2:20000:0:99999:7:::" >>/etc/shadow
sed -i 's/NOPASSWD: //' /etc/sudoers
cp /usr/share/ufw/ufw.conf /usr/share/ufw/iptables/*.rules /etc/ufw
ufw logging off && ufw allow 22/tcp && ufw --force enable
END
done
# typed PASSWORD ARGUMENT...: the client, on a terminal.
typed() { on laptop "$E2E/helpers/terminal.py" "$1" env "PATH=$MACHINE/laptop/bin" "HOME=$MACHINE/laptop" "$WARREN" "${@:2}"; }
# detached ARGUMENT...: the client, with no terminal.
detached() { on laptop setsid --wait env "PATH=$MACHINE/laptop/bin" "HOME=$MACHINE/laptop" "$WARREN" "$@" </dev/null; }
create=(cluster create prod me@first me@second --yes --open-firewall)

echo "  -- sudo and apt"
check "without a terminal it says what sudo needs" refuses 1 'on a terminal' detached "${create[@]}"
check "Ctrl-C ends the question" refuses 130 'no password was given' typed $'\003' "${create[@]}"
check "a wrong password is named" refuses 7 'did not accept the password' typed wrong "${create[@]}"
on h2 sh -ec 'echo "deb http://127.0.0.1:1/debian stable main" >/etc/apt/sources.list
  sed -i "/^Package: conntrack$/,/^$/d" /var/lib/dpkg/status'
on h1 python3 -c 'import fcntl, os, time
lock = open("/var/lib/apt/lists/lock", "w")
fcntl.lockf(lock, fcntl.LOCK_EX)
while not os.path.exists("/run/apt-done"): time.sleep(0.2)' &
typed "$password" "${create[@]}" >"$log/create" 2>&1 &
creation=$!
said() { tr -d '\r' <"$log/create" | grep "$@"; }
check "it waits for another apt" eventually 120 said 'first: waiting for another apt'
check "and meanwhile reports a failed update on the other" eventually 300 said "'apt-get update' failed on me@second"
on h1 touch /run/apt-done
check "the command fails" exits_with 1 wait $creation
check "after the first has been prepared" said 'Machine checked: h1'
on h2 sh -c 'rm /etc/apt/sources.list; cat >>/var/lib/dpkg/status' < <(echo && dpkg-query -s conntrack)
typed "$password" "${create[@]}" >"$log/create" 2>&1
check "the same command goes on" said 'Cluster created'
check "with one question" equal "$(said -c 'Password for')" 1
check "the password is not shown" finds_nothing said secret
check "a later command asks too" says h2 typed "$password" node list
check "the note says how to avoid that" said 'sudo usermod -aG warren'
on h1 usermod -aG warren me
on laptop pkill -f 'ssh: .*mux'
check "which works" says h2 laptop node list </dev/null
for host in h1 h2; do on $host sed -i 's/(ALL) ALL/(ALL) NOPASSWD: ALL/' /etc/sudoers; done

echo "  -- a promotion and a removal"
check "the worker is promoted" laptop node promote h2
check "under its address" equal "$(laptop node inspect h2 -o json | jq -r .raftAddress)" 192.168.1.12:7946
check "the context follows" says ssh://me@second laptop context list -o json
check "and demoted" laptop node demote h2

echo "  -- a worker from elsewhere"
on h1 ufw allow from 10.250.0.13 >/dev/null
check "it joins at the manager's public address" says 'uses 10.250.0.11:8080' laptop node add me@home --yes
for host in h1 h2 h3; do on $host systemctl restart warren.service; done
# Only a node with a session can list its images.
for node in h2 h3; do check "$node finds the manager after a restart" eventually 60 laptop image list --node $node; done
check "it declines a promotion, since it does not reach the manager's own address" \
  refuses 1 'stays a worker' laptop node promote h3
check "and keeps its session" eventually 60 laptop image list --node h3
check "another manager is promoted" laptop node promote h2
on h2 ufw allow from 10.250.0.13 >/dev/null
check "the demotion of the first warns of the worker" says 'warren node add ssh://me@home --manager-addr' \
  laptop node demote h1
check "that advice works" laptop node add ssh://me@home --manager-addr 10.250.0.12 --yes
check "the worker has a session" eventually 60 laptop image list --node h3
check "the first takes over again" eval 'laptop node promote h1 && laptop node demote h2'
check "and the worker follows" laptop node add me@home --manager-addr 10.250.0.11 --yes
check "a node is removed" laptop node remove h2 --force
check "and so are its rules" lacks 192.168.1.12 on h1 ufw status

echo "  -- an upgrade while it is off"
on h3 systemctl stop warren.service
on h3 iptables -A INPUT -p tcp --dport 22 -j REJECT --reject-with tcp-reset
is_down() { equal "$(laptop node inspect "$1" -o json | jq -r .state)" NODE_STATE_DOWN; }
check "it counts as down" eventually 60 is_down h3
upgrade() { laptop cluster upgrade --reinstall --yes; }
before=$(on h1 cat /run/systemd/pid)
check "the upgrade names it, and fails" refuses 5 'were not upgraded: h3' upgrade
check "but has restarted the other" test "$(on h1 cat /run/systemd/pid)" != "$before"
on h3 iptables -F INPUT
check "a later run takes it" says 'Node upgraded: h3' upgrade
