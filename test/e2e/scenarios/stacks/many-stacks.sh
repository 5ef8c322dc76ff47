# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: soak
# time limit: 7200
# One node has 100 stacks, each with two volumes, a path and a site on the ingress.
override program_on
use data backup-servers registry ingress
fleet_up h1
mount_srv h1
backup_password
count=${stack_count:-100}
program_on() { echo prlimit --nofile=1024:4096 "$WARREN"; }

deploy_all() {
  local number
  for number in $(seq "$count"); do
    put h1 "p$number/compose.yaml" "services:
  web:
    image: 127.0.0.1:5000/app:1
    hostname: p$number
    command: [sh, -c, 'for d in a b c; do echo p$number >/\$\$d/marker; done; exec httpd -f -p 80 -h /www']
    stop_grace_period: 0s
    volumes: [a:/a, b:/b, ./c:/c]
    x-warren: {https: ['p$number.lan:80']}
volumes: {a: {}, b: {}}"
    api compose -f "/srv/p$number/compose.yaml" up -d || return 1
  done
}
each_site_answers() {
  local number
  for number in $(seq "$count"); do equal "$(fetch h1 h1 "p$number.lan")" "p$number" || return 1; done
}
back_up() { api backup run --timeout 1h -o json >"$log/run.json"; }
all_are_outdated() {
  equal "$(api stack outdated -o json | jq 'map(select(.state == "IMAGE_STATE_OUTDATED")) | length')" "$count"
}
docker_api_lists_all() {
  equal "$(on h1 curl -fsS --unix-socket /run/warren/docker.sock localhost/containers/json |
    jq 'map(select(.Labels["com.docker.compose.service"] == "web")) | length')" "$count"
}
# feed_names FEED PATTERN COUNT: the first seconds of the dashboard's feed have that many different matches.
feed_names() {
  equal "$(on h1 curl -sN --noproxy '*' -m 20 "$(cat "$log/dashboard.url")feeds/$1" | grep -oE "$2" | sort -u |
    wc -l)" "$3"
}

require "a cluster begins" starts h1 cluster init --node-id h1
require "with a registry" registry_up h1
check "that has the image" release "$MACHINE/web.tar" app:1 one
require "Traefik is loaded" load_traefik h1
check "the ingress is enabled" api ingress enable --email admin@example.com
check "$count stacks are deployed" deploy_all
check "the cluster has a private authority" eventually 120 trust_cluster_ca
check "each site answers" eventually 600 each_site_answers
check "status is healthy" eventually 120 api status

check "a destination is added" \
  api backup add nightly "$FLEET/repository" --password-file "$FLEET/password" --schedule '0 0 29 2 *'
check "a backup runs" back_up
check "and saves each volume and path, and the state" \
  jq -e --argjson items $((count * 3 + 1)) 'length == $items and all(.result.snapshotId)' "$log/run.json"
check "data changes" mark "p${count}_web" /c lost
check "and is restored" api backup restore --stack "p$count" --yes
check "as it was" has "p${count}_web" /c "p$count"

check "the tag gets a new image" release "$MACHINE/web.tar" app:1 two
check "stack outdated lists each stack" all_are_outdated
check "the Docker API lists each container" docker_api_lists_all
api dashboard >"$log/dashboard.url" 2>"$log/dashboard.log" &
disown
check "the dashboard starts" eventually 60 grep http "$log/dashboard.url"
check "and has each service" feed_names cluster '"p[0-9]+_web"' "$count"
check "and each volume" feed_names volumes '"p[0-9]+_[ab]"' $((count * 2))
