# shellcheck shell=bash disable=SC2154
# shellcheck disable=SC2016
# Blue-green and canary: which version answers at each step, that no request fails on the way, and that the daemon may be killed at any of them.
machine_boot
require "the daemon starts" start_warren
require "an image" warren image load "$MACHINE/web.tar"
# This scenario takes a minute anyway, so the wait for a schedule costs nothing here.
check "a job for each minute" warren service create tick --image web:demo --schedule '* * * * *' -- echo tick
answer() { in_machine curl -sf -m 2 http://127.0.0.1:8088/version || echo "failed with $? at $(date +%T.%N)"; }
# answers_are VERSIONS: what twelve requests in a row are answered with.
answers_are() { equal "$(for _ in 1 2 3 4 5 6 7 8 9 10 11 12; do answer; done | sort -u | xargs)" "$1"; }
hammer() { while [ ! -e "$MACHINE/over" ]; do answer && sleep 0.02; done | sort | uniq -c >"$MACHINE/requests"; }
all_answered() {
  cat "$MACHINE/requests"
  ! grep -q failed "$MACHINE/requests" && [ "$(awk '{ n += $1 } END { print n }' "$MACHINE/requests")" -gt 100 ]
}
pids() {
  warren task list --service web -o json | jq -r '.[] |
    select(.desiredState != "DESIRED_STATE_SHUTDOWN" and .status.state == "TASK_STATE_RUNNING").status.pid' |
    sort -n | xargs
}
standing_by() { equal "$(warren service ps web | grep -c 'running (staged)')" "$1"; }
phase() { equal "$(warren service inspect web -o json | jq -r '.rollout.state')" "ROLLOUT_STATE_$1"; }
update() { warren service update web --timeout 60s "$@"; }
restart() { kill_processes warren; eventually 10 is_stopped; start_warren; }

echo "  -- bad input"
create=(warren service create bad --image web:demo --detach)
check "a share that is none" refuses 2 "not a share" "${create[@]}" --strategy canary --canary-weight 0
check "shares that fall" refuses 2 "larger than the one before" "${create[@]}" --strategy canary --canary-weight 50,10
check "a share without a canary" refuses 2 "strategy is rolling" "${create[@]}" --canary-weight 10
check "blue-green with the host's network" refuses 2 "with the host's network" "${create[@]}" --strategy blue-green --network host --publish 8090:80
check "nothing was made" refuses 3 "bad" warren service inspect bad

echo "  -- blue-green"
check "two replicas" warren service create web --image web:demo --replicas 2 --publish 8088:80 --readiness http://:80/ready --readiness-interval 200ms --readiness-start-period 30s \
  --update-monitor 1s --rollback-monitor 1s --stop-timeout 1s --env V=1 --timeout 60s -- \
  sh -c 'echo "$V" >/www/version; sleep 1; echo yes >/www/ready; exec httpd -f -p 80 -h /www'
first=$(pids)
rm -f "$MACHINE/over"
hammer &
hammering=$!
check "there is nothing to promote" refuses 1 "waits to be promoted" warren service promote web
check "the plan says what would happen" says "2 tasks would start beside the old ones" update --env-add V=2 --strategy blue-green --plan
check "an update is staged" says "✓ Update staged: web" update --env-add V=2 --strategy blue-green --blue-green-keep 1h
check "and says what to do" grep -q "Next: 'warren service promote web', or undo with 'warren service rollback web'" <<<"$last_output"
check "the new tasks stand by" standing_by 2
check "the list counts those that serve" has_replicas web 2/2
check "the old ones answer" answers_are 1
check "the daemon is killed, and is back" restart
check "the new tasks still stand by" standing_by 2
check "the old ones still answer" answers_are 1
both=$(pids)
check "it is promoted" says "✓ Rollout promoted: web" warren service promote web --timeout 60s
check "the new ones answer" eventually 5 answers_are 2
check "the old ones are kept" equal "$(pids)" "$both"
check "aside" standing_by 2
check "the daemon is killed, and is back" restart
check "the new ones still answer" answers_are 2
check "and back, at once" warren service rollback web --timeout 10s
check "the old ones answer" eventually 5 answers_are 1
check "they are those that were there first" eventually 10 equal "$(pids)" "$first"
check "once more, and not kept" says "✓ Update staged: web" update --env-add V=3 --strategy blue-green --blue-green-keep 0s
check "it is promoted" warren service promote web --timeout 60s
check "it is over" eventually 10 phase COMPLETED
check "the new ones answer" answers_are 3
check "nobody stands by" standing_by 0
touch "$MACHINE/over"
wait $hammering
check "no request failed" all_answered

echo "  -- a bad version"
third=$(pids)
check "one that ends at its start goes" refuses_matching 1 "was rolled back; web.[12] failed: exited with 3" update --update-failure-action rollback -- \
  sh -c 'echo cannot read the configuration >&2; exit 3'
check "and its last words are shown" grep -q "web.[12] | cannot read the configuration" <<<"$last_output"
check "and kept" equal "$(warren service inspect web -o json | jq -r '.rollout.lastLines[-1]')" "cannot read the configuration"
check "the others served" answers_are 3
check "and are the same" equal "$(pids)" "$third"
check "one that is never ready" refuses_matching 1 "is paused; web.[12] failed: not ready in time" update --update-failure-action pause --readiness-start-period 0s -- \
  sh -c 'echo waiting for the database; exec httpd -f -p 80 -h /www'
check "its last words are shown, too" grep -q "web.[12] | waiting for the database" <<<"$last_output"
check "the others served" answers_are 3
check "back" warren service rollback web --timeout 60s
check "they are the same" eventually 10 equal "$(pids)" "$third"

echo "  -- canary"
check "four replicas" warren service scale web --replicas 4 --timeout 60s
rm -f "$MACHINE/over"
hammer &
hammering=$!
check "a quarter of it" says "1 of 4 tasks run revision" update --env-add V=4 --strategy canary --canary-weight 25,50
check "both versions answer" eventually 5 answers_are "3 4"
check "a second step" says "2 of 4 tasks run revision" warren service promote web --timeout 60s
check "the daemon is killed, and is back" restart
check "it waits as before" phase STAGED
check "the last step" says "✓ Rollout completed: web" warren service promote web --timeout 60s
check "the new version answers" answers_are 4
check "a canary that goes back" says "✓ Update staged: web" update --env-add V=5 --canary-weight 50
check "is taken back" warren service rollback web --timeout 60s
check "and does not answer" answers_are 4
touch "$MACHINE/over"
wait $hammering
check "no request failed" all_answered
has_run() { warren service ps tick --all -o json | jq -e 'any(.status.state == "TASK_STATE_COMPLETE")'; }
check "the job has run meanwhile" eventually 130 has_run
check "and is deleted" warren service delete tick
check "the service is deleted" warren service delete web
check "nothing is left" eventually 10 nothing_left
