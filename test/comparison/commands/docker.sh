# shellcheck shell=bash
# The commands of a case, on Docker Compose.
# shellcheck disable=SC2034 # for shared.sh
COMPOSE=(docker-compose) DOCKER=(docker)

long_config() { docker-compose config "$@"; }
up() {
  [ "${1:-}" != --no-wait ] || shift
  docker-compose up -d "$@" >&2 || return 1
}
down() { docker-compose down "$@" >&2; }
inside() { docker-compose exec -T "$1" sh -c "$2"; }
logs() { docker-compose logs --no-log-prefix "$1" 2>&1; }

containers() { docker-compose ps --all --format json "$1" | jq -r "$2"; }
state() { containers "$1" 'if .State == "exited" then "exited \(.ExitCode)" else .State end'; }
health() { containers "$1" 'if .Health == "" then "none" else .Health end'; }
instance() { containers "$1" .ID; }
