# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release, and fleet.sh sets log
# The unfinished takeover in the fixtures of 0.4.0 and later. The project `wiki` was on its way from Docker to the
# worker (h2): Docker's container was stopped, the volume was copied, and Warren's container has written to the copy.
# Docker's own files are not in the fixtures, so all that a later run knows about Docker comes from the record.

has_takeover() { [ -d "$release/files/stacks/wiki" ]; }

wiki_up=(compose -f /srv/wiki/compose.yaml up -d)

# with_docker COMMAND...: Debian's Docker comes first in the path.
with_docker() { PATH=$docker_programs/bin:$docker_programs/sbin:$PATH "$@"; }
# with_docker_and_context COMMAND...: the same, and Warren's client has the context `shop`.
with_docker_and_context() { WARREN_CONTEXT=shop with_docker "$@"; }
dock() { with_docker on h2 docker --host unix:///run/docker.sock "$@"; }

# start_docker [DATA_ROOT]
# It uses the host's containerd, and leaves the network alone. By default it would write its key to the real /etc.
start_docker() {
  local root=${1:-$(data_directory h2)/../docker}
  docker_programs=$(program docker) || return 1
  docker_programs=${docker_programs%/bin/docker}
  jq -n --arg key "$MACHINE/docker-key.json" '{"deprecated-key-path": $key}' >"$MACHINE/docker.json"
  with_docker on h2 setsid dockerd --config-file "$MACHINE/docker.json" --data-root "$root" \
    --storage-driver vfs --bridge none --iptables=false --ip-forward=false </dev/null >>"$log/docker.out" 2>&1 &
  disown
  eventually 60 dock version
}

# The cluster has another web:demo, so the takeover gives Docker's a new name.
run_wiki_in_docker() {
  install_programs h2 && install -D -m 644 /dev/stdin "$MACHINE/wiki/version" <<<wiki &&
    tar -C "$MACHINE/wiki" -c . | dock import -c 'CMD ["/bin/busybox", "sleep", "1000000"]' - web:demo &&
    dock run -d --name wiki --restart always --stop-timeout 0 --network none -v wiki_articles:/articles \
      -v /srv/bin:/bin:ro -l com.docker.compose.project=wiki -l com.docker.compose.service=app web:demo &&
    dock exec wiki sh -c 'echo by-docker >/articles/first'
}

# The flag accepts that Docker's container has no network.
# The deploy waits for some seconds to see that the task stays up, and the record is removed only after that.
kill_takeover() {
  # shellcheck disable=SC2016,SC2046 # the inner shell expands it; words
  with_docker_and_context on h2 sh -c 'echo $$ >"$0"; exec "$@"' "$MACHINE/takeover.pid" $(program_on h2) \
    "${wiki_up[@]}" --from-docker --ignore-unsupported >"$log/takeover.log" 2>&1 &
  eventually 120 m1 service inspect wiki_app && on h2 kill -KILL "$(<"$MACHINE/takeover.pid")" &&
    exits_with 137 wait $! &&
    jq -e '.stage == "deploying" and (.renamedImages | length) == 1' "$(data_directory h2)/takeovers/wiki.json"
}

record_takeover() {
  require "Docker starts on the worker" start_docker
  require "and runs a project" run_wiki_in_docker
  require "its takeover is killed during the deploy" kill_takeover
  require "Warren runs the project" eventually 60 holds '.tally.running == 1' m1 service inspect wiki_app
  require "and writes to its copy of the volume" in_container wiki_app 'echo by-warren >/articles/second'
}

refuses_plain_deploy() {
  refuses 1 'takeover of wiki from Docker has not finished' with_docker_and_context warren_on h2 "${wiki_up[@]}"
}
resumes_takeover() {
  with_docker_and_context warren_on h2 "${wiki_up[@]}" --from-docker --wait-timeout 120 2>&1 |
    tee "$log/takeover.log" && grep 'resumes it' "$log/takeover.log"
}

check_takeover() {
  local containers
  containers=$(runs h2)
  require "Docker starts on the worker" start_docker
  check "an unfinished takeover stops a plain deploy" refuses_plain_deploy
  check "it is resumed" resumes_takeover
  check "it names the way back" grep -Fx '  warren takeover --undo wiki' "$log/takeover.log"
  check "and keeps Docker's container and its restart policy for that" \
    jq -e '.containers | map([.name, .restartPolicy, .wasRunning]) == [["wiki", "always", true]]' \
    "$(data_directory h2)/takeovers/wiki.finished"
  check "it keeps the image that it took, and so replaces no container" still_run h2 "$containers"
  check "the volume has what Docker wrote, and what Warren wrote since" \
    equal "$(in_container wiki_app 'cat /articles/first /articles/second')" $'by-docker\nby-warren'
  check "a plain deploy is accepted again" deploy h2 /srv/wiki --context shop --dry-run
}
