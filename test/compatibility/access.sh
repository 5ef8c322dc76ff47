# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release, and fleet.sh sets log
# The roles, the audit log, the event log and the kept deploy files in the fixtures of 0.4.0 and later.
# The context `admin`, imported as `shop`, has issued `wall`, a viewer, and `ci`, the deployer of the stack `notes`.

# as CONTEXT ARGUMENTS...: the client on h3.
as() { WARREN_CONTEXT=$1 warren_on h3 "${@:2}"; }

# is_denied TEXT CONTEXT ARGUMENTS...: the error has the text.
is_denied() { refuses 7 "$1" as "${@:2}" </dev/null; }

# shellcheck disable=SC2034 # for record.sh and run.sh
access_views=(access audit kept_files)
view_access() { warren_on "$1" access list -o json | jq 'INDEX(.name)'; }
view_audit() { warren_on "$1" audit -o json | jq 'INDEX(.id)'; }

# By position, so that later events may follow, but none may be missing or out of order.
view_events() { warren_on "$1" events --since 1d -o json | jq -s 'to_entries | INDEX(.key) | map_values(.value)'; }

# view_kept_files HOST: the mode and content of each file that `stack export` writes.
view_kept_files() {
  local exported stack file
  exported=$(mktemp -d "$MACHINE/exported.XXXXXX")
  for stack in shop notes; do warren_on "$1" stack export "$stack" "$exported/$stack" >&2 || return 1; done
  find "$exported" -type f -printf '%P\n' | sort | while read -r file; do
    jq -Rs --arg file "$file" --arg mode "$(stat -c %a "$exported/$file")" '{$file, $mode, content: .}' \
      "$exported/$file"
  done | jq -s .
}

record_roles() {
  require "an administrator's context issues a viewer's" as shop context export "$MACHINE/wall.json" --role viewer
  require "which is imported" m1 context import wall "$MACHINE/wall.json"
  require "and a deployer's" as shop context export "$MACHINE/ci.json" --role deployer --stack notes
  require "which is imported" m1 context import ci "$MACHINE/ci.json"
  require "the deployer runs a command" as ci service exec notes_app -- cat /pages/first </dev/null
  require "the viewer is denied a change" is_denied 'role viewer' wall service scale web --replicas 0
}

check_roles() {
  check "the viewer reads a service, without the values of its variables" \
    holds '.spec.task.container.env | index("GREETING=(hidden)")' as wall service inspect web
  check "and changes nothing" is_denied 'role viewer' wall service scale web --replicas 0
  check "the deployer sees only its stack" holds 'map(.spec.name) == ["notes_app"]' as ci service list
  check "deploys it" is_unchanged notes h3 "$MACHINE/checkout/notes" --context ci
  check "and runs a command in it" equal "$(as ci service exec notes_app -- cat /pages/second </dev/null)" edited
  check "but not in another stack" is_denied 'outside the stacks' ci service exec wiki_app -- cat /articles/first
  check "the audit log has the recorded calls of the deployer, and goes on" \
    eventually 20 holds 'map(select(.action == "exec") | [.command, .result]) | .[:2] ==
      [["cat /pages/first", "AUDIT_RESULT_OK"], ["cat /pages/second", "AUDIT_RESULT_OK"]]' m1 audit --by ci
}

# A manager replays its Raft log when it starts, and must know which entries the release has already written out.
has_new_event_and_no_repeat() {
  view_events h1 | jq -e '[.[]] | any(.name == "reader") and (map([.index, .kind, .id, .action, .at]) |
    length == (unique | length))'
}

# It ends the context `shop`, so it comes last.
check_later_records() {
  check "the event log goes on, and repeats nothing" eventually 20 has_new_event_and_no_repeat
  check "an administrator's context is revoked with those that it issued" m1 access revoke admin --with-issued
  check "which ends the deployer's" is_denied revoked ci service list
}
