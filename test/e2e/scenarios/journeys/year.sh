# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: soak
# time limit: 14400
# A year's work on three managers, week by week. Nothing may grow between the second quarter and the last.
# Only h3 is rebooted, so that a leak of memory on the others adds up. YEAR_WEEKS (52) shortens the year.
weeks=${YEAR_WEEKS:-52}
use certificates
site_up 90 h1 h2 h3

project=$MACHINE/app
mkdir -p "$project" "$project.bin"
cp "$(command -v busybox)" "$project"
printf '%s\n' 'FROM scratch' 'COPY busybox change /' 'CMD ["/busybox", "sleep", "100000"]' >"$project/Dockerfile"
printf '#!/bin/sh\nPATH=%s exec buildah --root %s --runroot %s --storage-driver vfs "$@"\n' \
  "$PATH" "$project.store" "$project.run" >"$project.bin/buildah"
chmod +x "$project.bin/buildah"
cat >"$project/compose.yaml" <<'YAML'
services:
  app: {build: ., stop_grace_period: 0s, deploy: {update_config: {monitor: 0s}}}
  db:
    image: web:demo
    stop_grace_period: 0s
    volumes: [rows:/rows]
    deploy: {placement: {constraints: [node.id==h1]}}
  job1: &job {image: web:demo, command: [echo, done], x-warren: {schedule: "0 0 29 2 *"}}
  job2: *job
  job3: *job
  job4: *job
volumes: {rows: {}}
YAML
echo 'services: {web: {image: web:demo, stop_grace_period: 0s, ports: ["8099:80"]}}' >"$MACHINE/preview.yaml"
echo secret >"$MACHINE/password"
# The repository and restic's cache of it are not measured: they keep each image for a day, longer than this year.
check "backups have a destination" \
  api backup add nightly "$MACHINE/repository" --password-file "$MACHINE/password" --schedule '0 0 29 2 *' --keep 7

deploy() {
  head -c 100000 /dev/urandom >"$project/change"
  on h1 env "PATH=$project.bin" "$WARREN" stack deploy --build -c "$project/compose.yaml" app
}
back_up() { api service exec app_db -- sh -c 'busybox date >/rows/today' </dev/null && api backup run; }
run_job() { api service run "app_$1" </dev/null; }
preview() { api stack deploy -c "$MACHINE/preview.yaml" "preview$week" && api stack delete "preview$week"; }
reboot() { fleet_power_off h3 && fleet_boot h3 && starts h3 start && eventually 60 says h3 is_ready h3; }
is_ready() { api node list -o json | jq -r '.[] | select(.state == "NODE_STATE_READY") | .id'; }
# this_week YEARLY COMMAND [ARGUMENT]: runs this week's share.
this_week() {
  local output=$log/$2${3:-}.out
  for _ in $(seq $(($1 * week / 52 - $1 * (week - 1) / 52))); do
    "${@:2}" >"$output" 2>&1 || { cat "$output" && return 1; }
  done
}
# A job has one run at a time, so four jobs share the 10,000 runs.
work() {
  local pid job pids=() status=0
  this_week 1000 deploy &
  pids+=($!)
  this_week 365 back_up &
  pids+=($!)
  for job in job1 job2 job3 job4; do
    this_week 2500 run_job $job &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid" || status=1; done
  preview && this_week 50 reboot && return $status
}
has_renewed() { [ "$(issued)" -gt $((24 * week / 52)) ]; }

disk_usage() { on "$1" du -sxkc --exclude backup-cache /var/lib/warren /run 2>/dev/null | awk 'END { print $1 }'; }
# Prints "WHAT AMOUNT" for each host. Memory is the daemon's own, without the pages of its program.
measure() {
  local host pid
  for host in h1 h2 h3; do
    pid=$(daemons $host)
    echo "$host.memory $(on $host awk '$1 == "RssAnon:" { print $2 }' "/proc/$pid/status")"
    echo "$host.descriptors $(on $host ls "/proc/$pid/fd" | wc -l)"
    echo "$host.disk $(disk_usage $host)"
    echo "$host.routes $(on $host ip route show table all | wc -l)"
    echo "$host.rules $(on $host nft -j list ruleset | jq '[.. | (.rule?, .elem?[]?) // empty] | length')"
  done
}
# is_flat WHAT SLACK: the largest amount of the last quarter is at most 3 % and SLACK above that of the second.
is_flat() {
  awk -v what=".$1" -v slack="$2" '
    index($2, what) && $3 > most[$2, $1] { most[$2, $1] = $3; names[$2] }
    END {
      for (name in names) {
        count++
        print name, most[name, 1], most[name, 2], most[name, 3], most[name, 4]
        if (most[name, 4] > most[name, 2] * 1.03 + slack) grows = 1
      }
      exit grows || !count
    }' "$log/amounts"
}

load_image h2 h3 >/dev/null
check "the application runs" deploy
for week in $(seq "$weeks"); do
  check "week $week" work
  eventually 120 has_renewed || check "certificates are renewed" has_renewed
  # The build tool's own store is not Warren's to clean.
  rm -rf "$project.store" "$project.run"
  check "its backups are pruned" api backup prune nightly
  measure | sed "s/^/$(((week - 1) * 4 / weeks + 1)) /" >>"$log/amounts"
done
check "the name is still served" eventually 120 fetch ca h1 app.example.com
# The slack covers what depends on the moment, such as a task that is stopping. Sizes are in KiB.
for limit in memory:2048 descriptors:8 disk:2048 routes:8 rules:16; do
  check "no growth of ${limit%:*}" is_flat "${limit%:*}" "${limit#*:}"
  sed 's/^/        /' "$MACHINE/check.out" | sort
done
