# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release and out, and server.sh sets registry
# The server's usage history, and its stacks with a past, in the fixtures of 0.6.0 and later.
#
#   mail    was updated from the image "one" to "two". The update's copy has the data of "one"
#   books   was updated in the same way, and rolled back with its data. That rollback's copy has the data of "two"
#   parked  is down
#   tool    was built twice, in a git repository

has_histories() { [ -d "$release/files/server/mail" ]; }

# write_rows STACK TEXT: into its volume, its path and its anonymous volume.
write_rows() { in_container "$1_app" "for place in data files cache; do echo $2 >/\$place/rows; done"; }

# has_rows STACK VERSION TEXT: it runs that image, and reads the text in all three places.
has_rows() { has_image "$1_app" "$2" && server_prints "$1_app" 'cat /data/rows /files/rows /cache/rows' "$3 $3 $3"; }

# server_compose STACK ARGUMENTS...
server_compose() { home compose -f "/srv/$1/compose.yaml" "${@:2}"; }

roll_back_with_data() { home stack rollback "$1" --with-data --yes --timeout 2m; }

# shellcheck disable=SC2034 # for record-server.sh and check-server.sh
history_views=(deploys data)
view_deploys() {
  local stack
  for stack in mail books tool; do warren_on "$1" stack history "$stack" -o json; done | jq -s 'INDEX(.[0].stack)'
}
view_data() { view_records "$1" | jq 'with_entries(select(.key | test("mail|books|parked")))'; }

# view_usage HOST: the periods of each service and of the node, by their start.
# The records went through jq 1.6, which prints 120.0 as 120. Later versions do that only after arithmetic.
view_usage() {
  local rows
  for rows in service node; do warren_on "$1" stats --since 3h --by "$rows" -o json; done |
    jq -s 'add | INDEX(.name) | map_values(.periods | INDEX(.from)) | (.. | numbers) += 0'
}

deploy_with_rows() { publish "$1:1" one && deploy h2 "/srv/$1" && write_rows "$1" first; }

update_with_rows() {
  publish "$1:1" two && home stack update "$1" --timeout 5m && has_rows "$1" two first && write_rows "$1" second
}

# build_tool VERSION
build_tool() {
  local directory
  directory=$(srv_directory h2)/tool
  echo "$1" >"$directory/version"
  git init -q "$directory" && git -C "$directory" add . &&
    git -C "$directory" -c user.name=test -c user.email=test@example.com commit -qm "$1" &&
    VERSION=$1 with_docker deploy h2 /srv/tool --build && has_image tool_app "$1" && rm -r "$directory/.git"
}

has_usage() { holds 'length == 1' home stats "$1" --since 1h; }

# Docker has to be running.
create_server_histories() {
  local stack
  for stack in parked mail books; do require "$stack is deployed, and writes" deploy_with_rows "$stack"; done
  for stack in mail books; do require "$stack is updated, and writes again" update_with_rows "$stack"; done
  require "books is rolled back with its data" roll_back_with_data books
  require "which is that of the first image" has_rows books one first
  require "it writes a third time" write_rows books third
  require "an image is built" build_tool one
  require "and built again" build_tool two
  require "the usage of parked is measured" eventually 90 has_usage parked
  require "it goes down" server_compose parked down
}

# A node writes its last period when it stops, and rounds the numbers. So the release reads its own files again.
record_usage() {
  fleet_boot h2
  set_clock "$(cat "$out/fixtures/server/time")"
  require "the node starts again" starts h2 start
  require "usage" eventually 20 save_usage
}
save_usage() {
  view_usage h2 | jq -e --arg time "$(cat "$out/fixtures/server/time")" 'select(has("home") and has("parked_app"))
    | map_values(with_entries(select(.key < ($time | tonumber - 300 | todate))))' >"$out/expected/server/usage.json"
}

check_recorded_histories() {
  local view
  for view in "${history_views[@]}" trash usage; do
    check "the node has the recorded $view" matches "server/$view" "view_$view" h2
  done
}

check_histories() {
  check "the updated stack has its newer image and data" eventually 60 has_rows mail two second
  check "it is rolled back with the update's copy" roll_back_with_data mail
  check "to its earlier image and data" has_rows mail one first
  check "the stack that was rolled back has what it wrote since" eventually 60 has_rows books one third
  check "that rollback is undone" roll_back_with_data books
  check "which returns the image and the data that it replaced" has_rows books two second
  check "the stack that was down comes up" server_compose parked up -d --wait --wait-timeout 120
  check "with its image and its data" has_rows parked one first
  check "the built image runs" eventually 60 has_image tool_app two
  check "a deploy without a build keeps it" says 'Service unchanged' deploy h2 /srv/tool
  check "unused images are pruned" home image prune
  check "the stack is rolled back" home stack rollback tool --timeout 2m
  check "to the earlier build" has_image tool_app one
}

has_later_usage() {
  view_usage h2 | jq -e --slurpfile recorded "$release/expected/server/usage.json" \
    '(.parked_app | length) > ($recorded[0].parked_app | length)'
}

check_later_usage() {
  check "new usage is measured" eventually 90 has_later_usage
  require "the node stops" ends TERM h2
  require "and starts again" starts h2 start
  check "its files have the new usage" eventually 30 has_later_usage
  check "and still the recorded one" matches server/usage view_usage h2
}
