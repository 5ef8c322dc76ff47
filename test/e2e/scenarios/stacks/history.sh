# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# A stack's history on one host: a failed migration, rollbacks of a job and of the stack, and a secret that is shared.
use fleet probes
fleet_up h1
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null

cat >"$MACHINE/shop.yaml" <<'END'
x-base: &base
  image: web:demo
  stop_grace_period: 0s
  environment: {RELEASE: $RELEASE}
  volumes: ["data:/data"]
  deploy: &policy {update_config: {monitor: 0s}, rollback_config: {monitor: 0s}}
services:
  migrate:
    <<: *base
    command: [sh, -c, "exit $STATUS"]
    restart: "no"
    deploy: {<<: *policy, update_config: {monitor: 1s, failure_action: $ON_FAILURE}}
  web:
    <<: *base
    command: [sh, -c, "echo $$RELEASE >>/data/started; exec sleep 6000"]
    secrets: [key]
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes: {data: }
secrets: {key: {content: key-$RELEASE}}
END
cat >"$MACHINE/extra.yaml" <<'END'
services: {extra: {image: "web:demo", stop_grace_period: 0s, networks: [side], configs: [settings]}}
networks: {side: }
configs: {settings: {content: first}}
END
cat >"$MACHINE/other.yaml" <<'END'
services:
  web: {image: "web:demo", stop_grace_period: 0s, secrets: [key], deploy: {update_config: {monitor: 0s}}}
secrets: {key: {external: true, name: shop_key}}
END
# deploy RELEASE STATUS ON_FAILURE [OPTION...]
deploy() {
  on h1 env "RELEASE=$1" "STATUS=$2" "ON_FAILURE=$3" "$WARREN" stack deploy shop --timeout 2m \
    -c "$MACHINE/shop.yaml" "${@:4}"
}
runs_release() { prints_words shop_web 'echo $RELEASE; cat /run/secrets/key' "$1 key-$1"; }
has_started() { prints_words shop_web 'cat /data/started' "$1"; }
other_has() { prints_words other_web 'cat /run/secrets/key' "$1"; }
history_is() { equal "$(api stack history shop -o json | jq -r '[.[].number] | join(" ")')" "$1"; }
job_is_rolled_back() {
  api service inspect shop_migrate -o json |
    jq -e '.rollout | .kind == "ROLLOUT_KIND_ROLLBACK" and .state == "ROLLOUT_STATE_COMPLETED"'
}
web_is_held() { equal "$(api service inspect shop_web -o json | jq -c .waitingFor)" '["shop_migrate"]'; }

check "a stack is deployed" deploy 1 0 pause -c "$MACHINE/extra.yaml"
check "its first deploy cannot be rolled back" refuses 1 'no earlier deploy' api stack rollback shop
check "another stack borrows its secret" api stack deploy -c "$MACHINE/other.yaml" other
check "and names it as borrowed" equal "$(api stack inspect other -o json | jq -r '.borrowed[].name')" shop_key

echo "  -- a failed migration"
check "the error advises the stack's rollback" refuses 1 "warren stack rollback shop" deploy 2 3 pause
check "a rollback of the job says what still waits" says 'shop_web still waits' api service rollback shop_migrate
check "the application is still held" web_is_held
check "also when the job rolls back by itself" refuses 1 "warren stack rollback shop" deploy 3 3 rollback
check "the job has run its earlier revision" job_is_rolled_back
check "and the application is held" web_is_held
check "the stack is rolled back, past the deploys that never served" says 'Deploy: 3 → 1' api stack rollback shop
check "with its secret" runs_release 1
check "the application was started once, in its first release" has_started 1
check "the other stack has the earlier secret again" other_has key-1
check "the history has all of it" history_is "4 3 2 1"

echo "  -- a good deploy, pruned and rolled back"
check "the plan names what --prune deletes" equal "$(deploy 4 0 pause --prune --dry-run -o json |
  jq -r '[.findings[] | select(.kind == "FINDING_KIND_PRUNED").object.name] | join(" ")')" "shop_settings shop_side"
check "it deploys" says 'Config deleted: shop_settings' deploy 4 0 pause --prune
check "the new release runs" runs_release 4
check "the other stack is rolled to the new secret" other_has key-4
check "the same file adds nothing to the history" deploy 4 0 pause --prune
check "which has five deploys" history_is "5 4 3 2 1"
check "a rollback" api stack rollback shop
check "returns to the release" runs_release 1
check "and brings back what was pruned" prints_words shop_extra 'cat /settings' first
check "a deploy that is not kept is not found" refuses 3 'has no deploy 99' api stack rollback shop --to 99
check "--to goes forward again" says 'Service shop_extra is deleted' api stack rollback shop --to 5
check "to that release" runs_release 4

echo "  -- deletion"
check "both stacks are deleted at once" api stack delete shop other
check "with the secret that they shared" equal "$(names service list)$(names secret list)$(names config list)" ""
check "the volume is kept" equal "$(names volume list)" shop_data
check "until it is asked for" says 'volume shop_data on node h1 was deleted' api stack delete shop --volumes
