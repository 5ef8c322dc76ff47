# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# From SSH access to an application on three machines, through a blocked port and a machine that drops out.
override api
use fleet probes servers held-restart
fleet_up h1 h2 h3 laptop
for host in h1 h2 h3; do require "$host is a fresh server" server $host; done
laptop_up
# The laptop uploads its program six times, and almost half of a debug build is for a debugger.
strip --remove-section .swift_ast -o "$MACHINE/laptop/warren" "$WARREN"
WARREN=$MACHINE/laptop/warren
on h3 hostname h2
create() { laptop cluster create prod me@h1 root@h2 me@h3 "$@"; }

check "without a yes it shows its plan" refuses 1 'install Warren' create </dev/null
check "and has changed nothing" on h1 test ! -e /usr/bin/warren
check "one machine under two names is refused" refuses 1 'are one machine' laptop cluster create x me@h1 me@10.250.0.11
on h1 iptables -A INPUT -s 10.250.0.13 -p tcp --dport 7946 -j DROP
check "a blocked port is named with both ends" refuses 1 \
  'TCP port 7946 of h1 (10.250.0.11) is not reachable from h3 (10.250.0.13)' create --yes
on h1 iptables -F INPUT
on h3 iptables -A INPUT -p tcp --dport 22 -j REJECT --reject-with tcp-reset
check "a machine that has dropped out is named" refuses 5 'me@h3' create --yes
on h3 iptables -F INPUT
logins() { grep -c Accepted "$log/h1.sshd"; }
before=$(logins)
check "the same command goes on" says 'Cluster created' create --yes
check "with few logins, which ufw may limit" test $(($(logins) - before)) -le 4
check "and with the recommended packages" on h1 grep -e --install-recommends /var/log/apt/history.log
nodes() { laptop node list -o json | jq -r '[.[] | "\(.id):\(.roles | length):\(.state)"] | join(" ")'; }
check "with three managers, and the twins told apart" equal "$(nodes)" \
  "h1:2:NODE_STATE_READY h2:2:NODE_STATE_READY h3:2:NODE_STATE_READY"
check "a node of another cluster is left alone" refuses 1 'is node h2 of cluster' laptop cluster create other root@h2 -y

project=$MACHINE/app
mkdir -p "$project"
cp "$(command -v busybox)" "$project"
head -c 8M /dev/urandom >"$project/large"
echo one >"$project/index.html"
printf '%s\n' 'FROM scratch' 'COPY busybox large /' 'COPY index.html /' >"$project/Dockerfile"
cat >"$project/compose.yaml" <<'END'
services:
  web:
    build: .
    command: [/busybox, httpd, -f, -p, "80"]
    ports: ["8088:80"]
    stop_grace_period: 0s
    deploy: {replicas: 3, update_config: {monitor: 0s, parallelism: 0}}
END
up() { laptop compose -f "$project/compose.yaml" up -d --build; }
serves() { for host in h1 h2 h3; do equal "$(on laptop curl -fsS -m 3 "http://$host:8088/")" "$1" || return 1; done; }
sent() { on laptop cat /sys/class/net/eth0/statistics/tx_bytes; }
check "compose up builds and deploys" up
check "the application answers on each machine" eventually 20 serves one
echo two >"$project/index.html"
before=$(sent)
check "a changed line is deployed" up
check "without the large layer" test $(($(sent) - before)) -lt 1000000
check "and reaches every machine" eventually 20 serves two
check "exec works" says two laptop service exec app_web -- /busybox cat /index.html
check "and cp" laptop service cp app_web:/large "$MACHINE/large"
check "which is exact" cmp "$project/large" "$MACHINE/large"
logs_in_once() {
  local before
  before=$(cat "$log"/h?.sshd | grep -c Accepted)
  laptop "$@" && equal $(($(cat "$log"/h?.sshd | grep -c Accepted) - before)) 1
}
check "stack logs logs in once" logs_in_once stack logs app
check "and so does compose logs" logs_in_once compose -f "$project/compose.yaml" logs
check "the audit log names the user" says 'me@h1' laptop audit --by me
# The sleep stands for a login script that hangs.
on h3 sh -c 'echo "sleep 30" >>/home/me/.bashrc'
check "a login that hangs obeys --timeout" refuses 6 'the login timed out' \
  laptop service list --manager ssh://me@h3 --timeout 1s
check "and the next manager is tried" says app_web laptop service list --manager ssh://me@h3,ssh://me@h1 --timeout 6s
on h3 sed -i /sleep/d /home/me/.bashrc

container_pids() { for host in h1 h2 h3; do on $host pgrep -x busybox; done; }
before=$(container_pids)
api() { laptop "$@"; }
leader=$(api cluster info -o json | jq -r .leaderId)
hold_unit_restart "$leader"
api cluster upgrade --reinstall --yes >"$log/upgrade" 2>&1 &
upgrade=$!
check "an upgrade reaches the leader" eventually 600 is_held "$leader"
# A new leader of three managers waits 12 s for any worker.
check "whose successor waits for a slow restart" is_awaited "$leader" 16
release_restart "$leader"
upgrade_succeeds() { wait $upgrade && grep 'Every node runs' "$log/upgrade" || ! cat "$log/upgrade"; }
check "it restarts each daemon in turn" upgrade_succeeds
check "and no container" equal "$(container_pids)" "$before"
check "the leader is no longer waited for" restart_is_over "$leader"
write_foreign_context() { sed 's/"cluster" *: *"/&x/' "$MACHINE/laptop/.config/warren/contexts/prod.json" >"$1" && chmod 600 "$1"; }
write_foreign_context "$MACHINE/laptop/.config/warren/contexts/other.json"
check "a context refuses the managers of another cluster" refuses 5 'not of x' laptop service list --context other
check "also when it is named before the command" refuses 5 'not of x' laptop --context other service list
on h1 iptables -A INPUT -s 10.250.0.12,10.250.0.13 -j DROP
check "it turns from a manager without a quorum to the next" eventually 60 laptop service list
