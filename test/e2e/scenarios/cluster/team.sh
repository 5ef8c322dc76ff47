# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# A CI job with a deployer's context, a viewer, and the audit log. The clients call a manager that does not lead.
use fleet probes
fleet_up h1 h2 laptop
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "a second manager joins" starts h2 manager join --leader h1:8080 --node-id h2 --manager-only \
  --token "$(api cluster join-token manager -q)"

project=$MACHINE/shop
mkdir -p "$project" "$project.bin"
cp "$(command -v busybox)" "$project"
printf '%s\n' 'FROM scratch' 'ARG WORD' 'COPY busybox /' 'ENV WORD=$WORD' >"$project/Dockerfile"
mkdir "$project/site"
echo first | tee "$project/page.txt" >"$project/site/page.txt"
cat >"$project/compose.yaml" <<'END'
services:
  app:
    build: {context: ., args: [WORD]}
    command: [/busybox, sh, -c, "echo up; exec /busybox sleep 600 # hunter2"]
    environment: {PASSWORD: hunter2}
    ports: ["8081:80"]
    volumes: ["data:/data", "./page.txt:/page.txt:ro", "./site:/site"]
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 0s}}
volumes: {data: }
END
printf '#!/bin/sh\nPATH=%s exec buildah --root %s --runroot %s --storage-driver vfs "$@"\n' \
  "$PATH" "$project.store" "$project.run" >"$project.bin/buildah"
chmod +x "$project.bin/buildah"
ln -s "$(command -v tar)" "$project.bin"
# as CONTEXT ARGUMENTS...: the client on the laptop.
as() {
  on laptop env "PATH=$project.bin" "HOME=$MACHINE/home" "WORD=${WORD:-one}" "WARREN_CONTEXT=$1" \
    WARREN_MANAGER=h2:8080 "$WARREN" "${@:2}"
}
# issue ISSUER NAME OPTIONS...
issue() {
  local file=$MACHINE/$2.json
  if [ "$1" = root ]; then api context export "$file" "${@:3}"; else as "$1" context export "$file" "${@:3}"; fi &&
    as default context import "$2" "$file"
}
audit() { api audit -o json "${@:2}" | jq -r "$1"; }

check "root issues an administrator's context" issue root alice
check "a deployer needs a stack that exists" refuses 3 'deploy it first' issue alice ci --role deployer --stack shop
check "the administrator deploys it" as alice stack deploy -c "$project/compose.yaml" --build shop
sed '/ports:/d' "$project/compose.yaml" >"$project/blog.yaml"
check "and a second one" as alice stack deploy -c "$project/blog.yaml" --build blog
check "and issues a deployer's context" issue alice ci --role deployer --stack shop
check "and a viewer's" issue alice eve --role viewer

echo second | tee "$project/page.txt" >"$project/site/page.txt"
ship() { WORD=two as ci stack deploy -c "$project/compose.yaml" --build shop; }
check "CI ships a new build" says 'Service updated' ship
check "which runs, with the changed files" says 'two second second' \
  as ci service exec shop_app -- /busybox sh -c 'echo $WORD $(/busybox cat /page.txt /site/page.txt) # swordfish'
check "it reads the logs" says up as ci stack logs shop
check "it runs a command" says hello as ci service run shop_app -- /busybox echo hello
check "it rolls back" as ci stack rollback shop
check "it sees one stack" equal "$(as ci service list -o json | jq -r '[.[].spec.name] | join(" ")')" shop_app
for call in "service inspect blog_app" "service logs blog_app" "service exec blog_app -- /busybox env" \
  "service scale blog_app --replicas 0" "stack history blog" "volume inspect blog_data" \
  "stack deploy -c $project/blog.yaml blog"; do
  # shellcheck disable=SC2086 # words
  check "it cannot: $call" refuses 7 'outside the stacks' as ci $call
done
check "nor load another stack's image" refuses 7 'load image' as ci stack deploy -c "$project/blog.yaml" --build blog
check "nor delete data" refuses 7 'role deployer' as ci volume delete shop_data
# widens KEY YAML: a deploy with this override is refused, and the refusal names the key.
widens() {
  echo "$2" >"$project/more.yaml"
  refuses 7 "$1" as ci stack deploy -c "$project/compose.yaml" -c "$project/more.yaml" shop
}
check "it cannot add a path" widens 'volumes: /etc' 'services: {app: {volumes: ["/etc:/host"]}}'
check "nor a port" widens 'ports: ' 'services: {app: {ports: ["8082:80"]}}'
check "nor another stack's volume" widens 'volumes: blog_data' \
  '{services: {app: {volumes: ["other:/other"]}}, volumes: {other: {external: true, name: blog_data}}}'

check "the viewer reads logs" says up as eve service logs blog_app
check "and the names of variables" says 'PASSWORD=(hidden)' as eve service inspect shop_app -o json
for call in "service list" "task list" "service inspect shop_app" "stack inspect shop" "volume list" status events; do
  # shellcheck disable=SC2086 # words
  check "but no value in: $call" lacks hunter2 as eve $call -o json
done
check "nor a command in the audit log" lacks swordfish as eve audit
check "it changes nothing" refuses 7 'role viewer' as eve service scale shop_app --replicas 0

check "the audit log has the deploy" equal \
  "$(audit '[.[] | select(.action == "deploy" and .result == "AUDIT_RESULT_OK")] | length' --by ci --stack shop)" 1
check "the command" says swordfish audit '.[] | select(.action == "exec") | .command' --by ci
check "the refusals" says 'service blog_app' audit '.[] | select(.result == "AUDIT_RESULT_DENIED") | .object' --by ci
check "a forwarded call of a Unix user" on h2 env SUDO_USER=bob "$WARREN" service restart blog_app
check "is named by that user" equal "$(audit '.[].caller' --by bob)" bob@h2
check "the manager's log has the records" grep -q 'audit .*caller=ci' "$log/h1.log"
check "but no command" lacks swordfish cat "$log/h1.log" "$log/h2.log"
check "the history names the caller" equal "$(api stack history shop -o json | jq -r '[.[].caller] | join(" ")')" \
  "ci ci alice"
check "and so do the events" says 'deployed by ci' api events --kind stack

check "the contexts are listed" equal \
  "$(api access list -o json | jq -r '[.[] | "\(.name):\(.issuer):\(has("lastUsedAt"))"] | join(" ")')" \
  "alice:root@h1:true ci:alice:true eve:alice:true"
check "a short one is issued" issue root brief --validity 2m
check "and warns its user" says 'warning: context brief expires' as brief node list
check "a revocation lists what the context has issued" says 'ci (deployer' api access revoke alice
check "it is refused at once" refuses 7 revoked as alice node list
check "the others still work" as ci service list
check "until they are ended too" api access revoke alice --with-issued
check "on every manager" refuses 7 revoked as ci service list
