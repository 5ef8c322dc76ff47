# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: soak
# time limit: 3600
# Programs of 0.7.0 are too old to run beside this release. Such a worker is paused and keeps its containers, such a
# manager holds every write back, such a client is understood or refused, and `cluster upgrade` refuses the jump.
use fleet probes servers
API=h1
old=$(released_binary 0.7.0)

# as_old COMMAND...: its daemons and clients are those of 0.7.0.
as_old() { WARREN=$old "$@"; }
# reports KIND NODE: a condition of that kind names the node.
reports() {
  status_holds 'any(.conditions[]?; .kind == $kind and ([.subject.name, .summary] | join(" ") | test("\\b\($node)\\b")))' \
    --arg kind "$1" --arg node "$2"
}
reports_no_outdated_node() { status_holds 'all(.conditions[]?; .kind | test("^(node|manager)-outdated$") | not)'; }
write_config() { printf stored | api config create "$1" -; }
# serves PORT TEXT
serves() { says "$2" on h1 curl -fsS --noproxy '*' -m 3 "http://h2:$1/"; }

echo "  -- a worker that was away"
fleet_up h1 h2 h3
require "a cluster of 0.7.0" as_old starts h1 cluster init --node-id h1 --manager-only --node-down 10m
for host in h2 h3; do require "$host joins" as_old joins $host; done
require "both have the image" as_old load_image h2 h3
require "h3 is drained" as_old api node drain h3
require "h2 runs a service with a volume" as_old service db --mount rows:/rows --publish 8081:80 -- httpd -f -p 80 -h /rows
require "which writes" as_old run db 'echo rows >/rows/index.html'
require "a stateless one" as_old service web --constraint node.id==h2 --publish 8082:80
kept=$(runs h2)
require "and a third" as_old service gone
require "h3 is active again" as_old api node activate h3
require "h2 has three containers" runs_containers h2 3

fleet_cut h2
for host in h3 h1; do require "$host stops" ends TERM $host; done
for host in h1 h3; do require "$host is upgraded" starts $host start; done
require "the manager accepts a write" eventually 30 write_config upgraded
check "the third service is deleted" api service delete gone --detach
check "h2 knows nothing of that" runs_containers h2 3
fleet_heal h2

untouched() { still_run h2 "$kept" && serves 8081 rows && serves 8082 'Hello from Warren'; }
check "h2 returns, and stops only the deleted service's container" eventually 120 still_run h2 "$kept"
check "it is ready" node_state_is h1 h2 ready
check "and still runs 0.7.0" equal "$(api node inspect h2 -o json | jq -r .description.warrenVersion)" 0.7.0
check "a condition names it" eventually 30 reports node-outdated h2
check "its logs can be read" api service logs web

check "a global service is created" service everywhere --mode global --detach
check "and runs on the upgraded worker" eventually 60 runs_on everywhere h3
check "a service for h2 is created" service pinned --constraint node.id==h2 --detach
says_to_upgrade() { api service ps "$1" -o json | tee /dev/stderr | jq -e 'any(.status.message // "" | test("upgrade"))'; }
check "and waits for its upgrade" eventually 30 says_to_upgrade pinned
for name in db web; do check "$name is updated" api service update $name --env-add EDITION=2 --detach; done
check "the old containers run and serve meanwhile, and no other starts" throughout 20 untouched

echo "  -- a client of 0.7.0"
# is_refused_clearly: the last command said to upgrade.
is_refused_clearly() { grep -qi upgrade <<<"$last_output"; }
lists_or_is_refused() {
  if captures 0 as_old api service list -q; then
    equal "$(sort <<<"$last_output")" "$(api service list -q | sort)"
  else
    is_refused_clearly
  fi
}
deploys_or_is_refused() {
  if captures 0 as_old api stack deploy -c "$MACHINE/shop.yaml" shop --timeout 1m; then
    runs_on shop_app h3 && prints shop_app 'echo $WORD; cat /run/secrets/key' $'one\nprivate'
  else
    is_refused_clearly && lacks shop api service list
  fi
}
cat >"$MACHINE/shop.yaml" <<'END'
services:
  app: {image: "web:demo", stop_grace_period: 0s, environment: [WORD=one], secrets: [key], volumes: ["data:/data"]}
volumes: {data: }
secrets: {key: {content: private}}
END
check "it lists the services, or is told to upgrade" lists_or_is_refused
check "it deploys a stack, or is told to upgrade" deploys_or_is_refused
check "h2 is still untouched" untouched

echo "  -- the worker's upgrade"
require "h2 stops" ends TERM h2
require "and is upgraded" starts h2 start
for name in db web; do check "the update of $name finishes" eventually 120 prints $name 'echo $EDITION' 2; done
check "db has its data" eventually 30 serves 8081 rows
check "the service for h2 runs" eventually 60 runs_on pinned h2
check "and so does the global one" eventually 60 replicas_are h1 everywhere 2/2
check "the condition is gone" eventually 30 reports_no_outdated_node
fleet_down

# upgrade_two_of_three: m3 stays off.
upgrade_two_of_three() {
  local n
  fleet_up h1 h2 h3
  require "a cluster of 0.7.0" as_old starts h1 cluster init --node-id m1 --manager-only
  for n in 2 3; do
    require "m$n joins" as_old starts h$n manager join --leader h1:8080 --node-id m$n --manager-only \
      --token "$(as_old api cluster join-token manager -q)"
  done
  require "three managers vote" eventually 60 as_old voters_are h1 3
  require "they store a config" as_old write_config before
  for n in 1 2 3; do signals TERM h$n; done
  for n in 1 2 3; do require "m$n stops" eventually 30 is_off h$n; done
  for n in 1 2; do launches h$n start; done
  check "two are upgraded, and a condition names the third" eventually 90 reports manager-outdated m3
  check "a write is refused, naming it" refuses '[1-9]' m3 write_config refused
}
check_writes_again() {
  check "a write is accepted" eventually 60 write_config after
  check "the cluster has what it acknowledged, and no more" equal "$(names config list | xargs -n 1 | sort | xargs)" 'after before'
  check "the condition is gone" eventually 30 reports_no_outdated_node
}

echo "  -- a manager that is upgraded late"
upgrade_two_of_three
require "the third is upgraded" starts h3 start
check_writes_again
check "three managers vote" eventually 60 voters_are h1 3
fleet_down

echo "  -- a manager that is gone"
upgrade_two_of_three
check "the third is removed" api node remove m3
check_writes_again
check "two managers vote" eventually 60 voters_are h1 2
fleet_down

echo "  -- cluster upgrade"
"$E2E/../../scripts/package.sh" "$old" "$MACHINE/old" >/dev/null
fleet_up h1 h2 laptop
for host in h1 h2; do require "$host is a fresh server" server $host; done
laptop_up
require "a cluster of 0.7.0 is created" as_old laptop cluster create prod me@h1 me@h2 --yes --package "$MACHINE"/old/*.deb
installations() {
  local host
  for host in h1 h2; do on $host dpkg-query --show warren && daemons $host || return 1; done
  as_old laptop node list -o json | jq -c 'map([.id, .description.warrenVersion, .restartDeadline]) | sort'
}
before=$(installations)
check "the new client refuses to upgrade it, and names 0.8.0" refuses '[1-9]' 0.8.0 laptop cluster upgrade --yes
check "the same packages and daemons run" equal "$(installations)" "$before"
check "and no backup was made" equal "$(find "$MACHINE/laptop" -name '*.backup')" ''
