# shellcheck shell=bash disable=SC2154
# A real registry on the loopback address of one test host, for the scenarios about updates.
# runs_version also needs probes.sh.
use fleet

# registry_up HOST
registry_up() {
  REGISTRY_HOST=$1
  echo "{version: 0.1, storage: {filesystem: {rootdirectory: $FLEET/registry}}, http: {addr: '127.0.0.1:5000'}}" \
    >"$FLEET/registry.yaml"
  # shellcheck disable=SC2016 # for the inner shell
  on "$1" setsid sh -c 'echo $$ >"$0.pid"; exec docker-registry serve "$0.yaml"' "$FLEET/registry" \
    </dev/null >>"$log/registry.out" 2>&1 &
  disown
  eventually 30 on "$1" curl -fsS --noproxy '*' 127.0.0.1:5000/v2/
}
registry_down() { on "$REGISTRY_HOST" kill "$(<"$FLEET/registry.pid")"; }

# release ARCHIVE NAME:TAG VERSION [SCRIPT]: pushes an image that has the variable VERSION, and runs that script.
release() {
  on "$REGISTRY_HOST" env "VERSION=$3" "SCRIPT=${4:-}" \
    CONFIG='.Env += ["VERSION=" + env.VERSION] | if env.SCRIPT == "" then . else .Cmd = ["sh", "-c", env.SCRIPT] end' \
    "$E2E/helpers/push-image.sh" "$1" "${2%:*}" "${2#*:}"
}
# runs_version SERVICE VERSION
runs_version() { prints "$1" "echo \$VERSION" "$2"; }
