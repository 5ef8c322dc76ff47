# shellcheck shell=bash
# The commands of a case, on Warren.
# shellcheck disable=SC2034 # for shared.sh
COMPOSE=("$WARREN" compose) DOCKER=("$WARREN" docker)

docker() { "$WARREN" docker "$@"; }
long_config() { docker compose config "$@"; }
up() {
  [ "${1:-}" != --wait ] || shift
  "$WARREN" stack deploy "${@/#--no-wait/--detach}" >&2 || return 1
}
down() { "$WARREN" stack delete "$PROJECT" "$@" >&2; }
inside() { "$WARREN" service exec -i "${PROJECT}_$1" -- sh -c "$2"; }
logs() { "$WARREN" service logs --no-prefix "${PROJECT}_$1" 2>&1; }

tasks() { "$WARREN" service ps "${PROJECT}_$1" -o json | jq -r ".[] | $2"; }
state() {
  # shellcheck disable=SC2016 # a variable of jq
  tasks "$1" '.status | (.state | ltrimstr("TASK_STATE_") | ascii_downcase) as $state
    | if $state | test("complete|failed") then "exited \(.lastExit.code // 0)" else $state end'
}
health() { tasks "$1" '.status.health.state // "none" | ltrimstr("HEALTH_STATE_") | ascii_downcase'; }
instance() { tasks "$1" .id; }
