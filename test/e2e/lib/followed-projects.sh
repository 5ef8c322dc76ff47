# shellcheck shell=bash disable=SC2016,SC2154
# Small projects on the followed fleet, in a repository and a checkout for each case of a scenario.
override author answers
use followed-fleet git-remote
image=127.0.0.1:5000/app
# publish TAG [COMMAND]: the application runs the command, and then serves its tag, its variable WORD and its mounts.
publish() {
  release "$MACHINE/web.tar" "app:$1" "$1" \
    "${2:-:}; echo \$VERSION >/www/tag; echo \$WORD >/www/word; exec httpd -f -h /www"
}

declare -gA addresses_of
port=8000
author() { git -C "$AUTHOR" -c user.name=test -c user.email=test@example.com "$@"; }
# answers STACK PATH TEXT
answers() { equal "$(on h1 curl -fsS -m 5 "${addresses_of[$1]}/$2")" "$3"; }
# has_no STACK PATH
has_no() { refuses 22 404 on h1 curl -fsS -m 5 "${addresses_of[$1]}/$2"; }
in_checkout() { as_owner "/srv/$repository" "$@"; }
follow() { in_checkout warren stack follow "/srv/$repository" "$@"; }
by_hand() { as_owner "/srv/$repository/$1" warren stack deploy --build; }
# any_pass: for a case whose design leaves open whether the stack waits.
any_pass() { captures '0|1' follow; }

# begin REPOSITORY TITLE
begin() {
  echo "  -- $2"
  repository=$1 AUTHOR=$MACHINE/author/$1 REMOTE=$FLEET/remotes/$1.git
  git init --quiet --bare --initial-branch main "$REMOTE"
  git init --quiet --initial-branch main "$AUTHOR"
  author remote add origin "$REMOTE"
  write .gitignore .env
}
# project STACK HOST [LINE...]: the lines are more keys of its service.
project() {
  addresses_of[$1]=$2:$((port += 1))
  write "$1/compose.yaml" "services:
  app:
    image: $image:1
    ports: ['$port:80']
    healthcheck: {test: wget -qO- 127.0.0.1, start_period: 60s, start_interval: 200ms, interval: 1h}
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 0s}, placement: {constraints: [node.id==$2]}}
$(printf '    %s\n' "${@:3}")"
}
# deployed SCRIPT STACK...: the owner clones the repository, runs the script there, and deploys the stacks.
deployed() {
  local stack
  push "Add the projects" && as_owner /srv git clone --quiet "git://127.0.0.1/$repository.git" &&
    in_checkout sh -ec "$1" || return
  for stack in "${@:2}"; do by_hand "$stack" || return; done
}
# retag STACK TAG
retag() { edit "$1/compose.yaml" "s|/app:.*|/app:$2|" && push "Give $1 the tag $2"; }

# failure_of STACK: the commit that has not reached it, or null.
failure_of() {
  api stack list -o json | jq -r --arg stack "$1" '.[] | select(.name == $stack).follow | [scan("^[0-9a-f]{12}")][0]'
}
# status_has WORD FILTER: the jq filter holds for `status`, with the word in $word.
status_has() {
  local report
  report=$(api status -o json || true)
  jq -en --arg word "$1" "input | $2" <<<"$report" || { jq -c '.conditions[]?' <<<"$report" && return 1; }
}
# A condition's subject may be the stack, or one of its services or volumes.
named='[.conditions[]? | .stacks[]?, .subject.name // empty] | any(. == $word or startswith($word + "_"))'
condition_names() { eventually 10 status_has "$1" "$named"; }
# waits STACK [OPTION...]: a pass exits with 1, and the stack has the last commit's failure and a condition.
waits() {
  exits_with 1 follow "${@:2}" &&
    equal "$(failure_of "$1")" "$(pushed)" && condition_names "$1"
}
is_clear() { equal "$(failure_of "$1")" null && eventually 10 status_has "$1" "$named | not"; }
# goes_on STACK [OPTION...]: a pass leaves the stack without a failure or a condition.
goes_on() { follow "${@:2}" && is_clear "$1"; }
