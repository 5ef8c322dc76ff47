# shellcheck shell=bash disable=SC2154 # run.sh and server.sh set the variables
# The part of run.sh that opens fixtures/server.

# import_images ARCHIVE: what export_images has written.
import_images() {
  local name labels
  unpack "$1" "$MACHINE/images" && c h2 images import "$MACHINE/images/images.tar" || return 1
  while read -r name labels; do
    # shellcheck disable=SC2086 # words
    c h2 images label "$name" ${labels//,/ } || return 1
  done <"$MACHINE/images/labels"
}

runs_images_from_docker() {
  has_image blog_app pulled && has_image blog_helper own && has_image blog_worker built && has_image notes_notes pulled
}

# restore_first_backup NEW_VOLUME OPTIONS...
restore_first_backup() {
  home backup restore gallery_photos --at "$(first_backup_time)" --timeout 2m --as "$@"
}

check_server_state() {
  local view
  require "containerd starts" start_containerd h2
  require "and gets the recorded images" import_images server/images
  require "the registry runs" registry_up h2
  require "the node starts" starts h2 start
  check "the containers from Docker run their loaded images" eventually 90 runs_images_from_docker
  check "the updated service runs its second image" eventually 60 has_image feed_app two
  # shellcheck disable=SC2016 # the container's shell expands it
  check "a container has its GPU" eventually 60 server_prints gallery_app ': <>/dev/card0; echo $DRIVER' 1
  for view in "${server_views[@]}" loaded_images snapshots server_conditions; do
    check "the node has the recorded $view" matches "server/$view" "view_$view" h2
  done
  if has_histories; then check_recorded_histories; fi
  check "it plans no change for the update policies" holds '.changes // [] == []' deploy h2 /srv/feed --dry-run
  # shellcheck disable=SC2016 # for jq
  check "the registry's answer is the digest that has failed" \
    holds '.[] | select(.service == "feed_app") | .tagDigest as $tag
      | .state == "IMAGE_STATE_OUTDATED" and .failure and (.triedDigests | index($tag))' home stack outdated feed
}

check_repaired_repository() {
  check "a check of all data knows the marked snapshot" says 'marked as damaged' home backup check --read-data
  check "that snapshot is not restored as if it were whole" refuses 1 --partial restore_first_backup whole
  check "a partial restore names the lost file" \
    refuses 1 '"lost" is missing or incomplete' restore_first_backup part --partial
  check "and brings back the other one" volume_has h2 part kept intact
  check "the backup from after the repair is restored" home backup restore gallery_photos --as latest --timeout 2m
  check "with its new file" volume_has h2 latest new later
  check "another backup of the empty volume is made" home backup run gallery_inbox
  check "and still knows that it had data" matches server/server_conditions view_server_conditions h2
  check "the lost file comes back" in_container gallery_app "echo '$lost_photo' >/photos/lost"
  check "a repair then heals the snapshot" says 'is whole' home backup repair local --yes
  check "which is restored" restore_first_backup healed
  check "with that file, and not its placeholder" volume_has h2 healed lost "$lost_photo"
  check "plain restic finds no damage" restic_alone "$(srv_directory h2)/backups/volumes" check --read-data
}

# The first time of the schedule may come before the node can ask the registry.
has_passed_over_failed_digest() {
  image_check feed_app ".state == \"IMAGE_STATE_OUTDATED\" and .checkedAt == .scheduledAt
    and (.scheduledAt[:19] + \"Z\" | fromdate) >= $(cat "$release/fixtures/server/time")"
}

has_only_recorded_updates() {
  local ids='map(select(.subject == "feed").id) | sort'
  equal "$(view_updates h2 | jq -c "$ids")" "$(jq -c "$ids" "$release/expected/server/updates.json")"
}

check_update_policies() {
  check "the schedule is due, and sees the failed digest" eventually 150 has_passed_over_failed_digest
  check "it does not try that again" has_only_recorded_updates
  check "the stack is rolled back" home stack rollback feed --timeout 2m
  check "to the image from before the recorded update" has_image feed_app one
  check "the tag gets a good image" publish feed:1 three
  check "which the schedule takes" eventually 300 has_image feed_app three
}

# A plain container's file was written by the takeover.
redeploys_from_docker() {
  local project
  for project in blog notes; do
    with_docker home compose -f "/srv/$project/compose.yaml" up -d --wait --wait-timeout 120 || return 1
  done
}

docker_runs() {
  # shellcheck disable=SC2046 # one word for each id
  equal "$(dock inspect -f '{{.Name}} {{.HostConfig.RestartPolicy.Name}}' $(dock ps -q) | sort | xargs)" "$1"
}

# From 0.6.0 on, a takeover records where Docker had an image from.
check_followed_images() {
  if is_at_least 0.6.0; then
    check "the images that Docker pulled follow the registry, and the others do not" \
      holds 'INDEX(.service) | [.notes_notes, .blog_app, .blog_helper, .blog_worker] | all(.mayFollow | not)
        and map(.state | ltrimstr("IMAGE_STATE_")) == ["CURRENT", "OUTDATED", "UNTRACKED", "UNTRACKED"]' \
      home stack outdated
  else
    check "an image that its tag still has follows the registry, and the others are left to the owner" \
      holds 'INDEX(.service) | .notes_notes.state == "IMAGE_STATE_CURRENT" and .blog_app.mayFollow
        and .blog_helper.mayFollow and (.blog_worker.mayFollow | not)' home stack outdated
  fi
}

check_finished_takeover() {
  local containers
  require "Docker starts with its recorded files" start_docker /srv/docker
  containers=$(runs h2)
  check "the projects from Docker are deployed again" redeploys_from_docker
  check "which replaces no container" still_run h2 "$containers"
  check "an update is asked for the image that was built by hand" home stack update blog helper --timeout 2m
  check "and does not take the stranger's" has_image blog_helper own
  check_followed_images
  check "the takeover is undone" with_docker home takeover --undo --all
  check "Docker runs its containers with their restart policies" \
    docker_runs '/blog-app-1 always /blog-helper-1 always /blog-worker-1 always /notes always'
  check "and has what both sides wrote" \
    equal "$(dock exec blog-app-1 cat /data/first /data/second)" $'by-docker\nby-warren'
}

# The new worker cannot reach the registry, and copies from another node only an image that has a record.
check_loaded_image_is_copied() {
  require "containerd starts on a spare machine" start_containerd h1
  require "which joins" \
    starts h1 worker start --manager h2:8080 --node-id spare --token "$(home cluster join-token worker -q)"
  check "a service there names an image from Docker" home service create copy --image "$registry/helper:1" \
    --mount type=bind,source=/srv/bin,target=/bin,readonly --constraint node.id==spare --update-monitor 0s --timeout 2m
  check "and gets it from the server" has_image copy own
}

# The store of the node has these objects as entries of its log. A backup has them as a snapshot.
check_server_backup() {
  local view views=("${server_views[@]}")
  if has_histories; then views+=("${history_views[@]}"); fi
  fleet_power_off h2
  fleet_power_off h1
  find "$(data_directory h1)" -mindepth 1 -delete
  fleet_boot h1
  # Under another name, the server would be a removed manager, and the histories would not offer the copies on it.
  require "the server's backup is restored" \
    warren_on h1 cluster restore "$release/fixtures/server/backup" --node-id home --manager-only
  require "and starts" starts h1 start
  for view in "${views[@]}"; do
    check "it has the recorded $view" matches "server/$view" "view_$view" h1
  done
}

check_server() {
  section "the server of ${release##*/}"
  if [ "$(uname -m)" != x86_64 ]; then
    echo "  SKIP  the server of ${release##*/} is not tested: its images are for amd64"
    return
  fi
  home_up
  set_clock "$(cat "$release/fixtures/server/time")"
  unpack server/node "$(data_directory h2)"
  unpack server/srv "$(srv_directory h2)"
  unpack server/registry "$FLEET/registry"
  check_server_state
  if $checks_all; then
    if has_histories; then check_histories; fi
    check_repaired_repository
    check_update_policies
    check_loaded_image_is_copied
    check_finished_takeover
    if has_histories; then check_later_usage; fi
    check_server_backup
  fi
  fleet_down
}
