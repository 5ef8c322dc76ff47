# shellcheck shell=bash disable=SC2016
# Docker on the test machine, with projects whose images come from a registry there or from a local build.
use takeover
registry=127.0.0.1:5000

root=$MACHINE/root
install -D "$(command -v busybox)" "$root/bin/busybox"
for applet in sh cat sleep; do ln -s busybox "$root/bin/$applet"; done
# publish NAME VERSION: the image has the version both in a file and in a variable.
publish() {
  echo "$2" >"$root/version"
  "$E2E/../../scripts/oci-image.sh" "$root" "$MACHINE/image.tar" "$1" \
    "{\"Env\": [\"PATH=/bin\", \"VERSION=$2\"], \"Cmd\": [\"sleep\", \"100000\"], \"Labels\": {\"name\": \"$1\"}}" &&
    on_host "$E2E/helpers/push-image.sh" "$MACHINE/image.tar" "$1"
}
# build NAME: a local image, whose name a stranger owns in the registry.
build() {
  publish "$1" stranger
  echo own >"$root/version"
  tar -C "$root" -c . | dock import -c 'ENV PATH=/bin VERSION=own' -c 'CMD ["sleep", "100000"]' - "$registry/$1"
}
# project NAME SERVICE...: each service has the image of its name.
project() {
  local service
  PROJECT=$MACHINE/$1
  mkdir -p "$PROJECT"
  echo 'services:' >"$PROJECT/compose.yaml"
  for service in "${@:2}"; do
    echo "  $service: {image: $registry/$service, restart: always, stop_grace_period: 0s}" >>"$PROJECT/compose.yaml"
  done
  in_project docker-compose up -d
}
cli() { in_project "$WARREN" "$@"; }
has_version() { equal "$(cli service exec "$1" -- sh -c 'echo "$(cat /version) $VERSION"' </dev/null)" "$2 $2"; }
state_is() { cli stack outdated -o json | jq -e ".[] | select(.service == \"$1\").state == \"IMAGE_STATE_$2\""; }
processes() { cli task list -o json | jq -c 'map([.id, .status.pid]) | sort'; }
is_pinned() { cli service inspect "$1" -o json | jq -e '.imageDigests | length > 0'; }
