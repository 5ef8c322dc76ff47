# shellcheck shell=bash
# suite: test-all
# The recipe of docs/guides/ci.md for a server that CI cannot reach. Its files are read from the page, and the scenario
# runs the unit's command in place of the timer.
machine_boot
recipe=$MACHINE/recipe
origin=$MACHINE/origin
checkout=$MACHINE/shop
mkdir -p "$recipe"

# Each block names its file in a comment. Only the two paths change, to stay inside the scenario's directory.
sed "s,/srv/shop,$checkout,; s,/usr/local/bin/deploy-shop,$recipe/deploy-shop," "$E2E/../../docs/guides/ci.md" |
  awk -v directory="$recipe" '
    /^```/ { if (name) printf "%s", block >(directory "/" name); block = name = ""; next }
    /^# \/.*\/deploy-shop/ { name = $2; sub(/.*\//, "", name) }
    { block = block $0 "\n" }'
check "the page has a script, a service and a timer" ls "$recipe"/deploy-shop{,.service,.timer}
if command -v systemd-analyze >/dev/null; then
  check "systemd accepts the units without a warning" lacks deploy-shop systemd-analyze verify "$recipe"/deploy-shop.*
fi

# push VERSION COMMAND: commits a Compose file whose service runs that shell command.
push() {
  cat >"$origin/compose.yaml" <<END
services:
  web:
    image: web:demo
    command: [sh, -c, "$2"]
    environment: {VERSION: "$1", WORD: "\${WORD}"}
    stop_grace_period: 0s
END
  git -C "$origin" add compose.yaml
  git -C "$origin" -c user.name=test -c user.email=test@example.com commit --quiet -m "Version $1"
}
tick() {
  local unit_command
  read -ra unit_command < <(sed -n 's/^ExecStart=//p' "$recipe/deploy-shop.service")
  in_machine env -i "PATH=$(dirname "$WARREN"):/usr/bin:/bin" "HOME=$MACHINE" "${unit_command[@]}"
}
does_nothing() { lacks . tick; }
# has VARIABLE VALUE: in the running container.
has() { equal "$(warren service exec shop_web -- sh -c "echo \$$1" </dev/null)" "$2"; }

require "a cluster begins" start_warren
require "it has the image" warren image load "$MACHINE/web.tar"
git init --quiet --initial-branch main "$origin"
push 1 'exec sleep 600'
git clone --quiet "$origin" "$checkout"
echo WORD=untracked >"$checkout/.env"

check "the first run deploys the commit that was cloned" says 'Service created: shop_web' tick
check "the service runs it" has VERSION 1
check "a run without a new commit does nothing" does_nothing

push 2 'exec sleep 600'
echo 'a local edit' >>"$checkout/compose.yaml"
check "a new commit is deployed, in spite of a local edit" tick
check "the service runs it" has VERSION 2
check "the untracked .env is kept" has WORD untracked

push 3 'exit 3'
check "a commit that cannot start fails the run" refuses 1 'exited with 3' tick
check "the next run tries it again, and fails too" refuses 1 'exited with 3' tick
git -C "$origin" reset --quiet --hard HEAD~
check "a branch that is reset to the last good commit is deployed again" says shop_web tick
check "the service runs that commit" has VERSION 2

push 4 'exec sleep 600'
kill_processes warren
check "a run fails while the daemon is down" exits_with 5 tick
check "the daemon starts again" start_warren
check "the next run deploys the commit that was missed" tick
check "the service runs it" has VERSION 4
check "the run after that does nothing" does_nothing

mv "$origin" "$origin.away"
check "a repository that cannot be fetched fails the run" exits_with 128 tick
