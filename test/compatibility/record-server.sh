# shellcheck shell=bash disable=SC2154 # record.sh and server.sh set the variables
# The part of record.sh that writes fixtures/server and expected/server.

publish_first_images() {
  publish blog:1 pulled && publish notes:1 pulled && publish helper:1 stranger && publish gallery:1 one &&
    publish feed:1 one && publish cache:1.0 one && publish cache:1.1 minor && publish cache:2.0 major
}

run_in_docker() { dock run -d --restart always --stop-timeout 0 --network none -v /srv/bin:/bin:ro "$@"; }

# run_blog_service SERVICE ARGUMENTS...: with the name and the labels that Compose would give its container.
run_blog_service() {
  local label labels=()
  for label in project=blog "service=$1" container-number=1 oneoff=False project.working_dir=/srv/blog \
    project.config_files=/srv/blog/compose.yaml; do
    labels+=(-l "com.docker.compose.$label")
  done
  run_in_docker --name "blog-$1-1" "${labels[@]}" "${@:2}"
}

run_docker_server() {
  install -D -m 644 /dev/stdin "$MACHINE/helper/version" <<<own &&
    tar -C "$MACHINE/helper" -c . |
    dock import -c 'ENV PATH=/bin VERSION=own' -c 'CMD ["sleep", "1000000"]' - "$registry/helper:1" &&
    dock build -t blog-worker /srv/blog/worker &&
    run_blog_service app -v blog_posts:/data "$registry/blog:1" &&
    run_blog_service helper "$registry/helper:1" &&
    run_blog_service worker blog-worker &&
    run_in_docker --name notes "$registry/notes:1" &&
    dock exec blog-app-1 sh -c 'echo by-docker >/data/first'
}

create_server_takeover() {
  require "Docker starts" start_docker /srv/docker
  require "and runs a project and a plain container" run_docker_server
  require "all of it is taken over" with_docker home takeover --all --directory /srv --timeout 2m
  require "Warren writes to its copy of the volume" in_container blog_app 'echo by-warren >/data/second'
  require "the tag of one pulled image moves" publish blog:1 newer
}

has_no_running_update() {
  holds 'map(select(.update)) | length > 0 and all(.state != "OPERATION_STATE_RUNNING")' home operation list
}

create_server_updates() {
  require "the schedule takes the second image" eventually 300 has_image feed_app two
  require "and ends that update" eventually 120 has_no_running_update
  require "the tag gets a broken image" publish feed:1 broken 'exit 1'
  require "which fails its rehearsal" eventually 300 image_check feed_app .failure
  require "and that update ends" eventually 120 has_no_running_update
  require "the newer tags are announced" image_check feed_cache '.announced == ["1.1", "2.0"]'
}

has_damage_marks() {
  restic_alone "$(srv_directory h2)/backups/volumes" snapshots --json | jq -e 'any(.hostname == "warren-damage")'
}

create_server_backups() {
  local repository
  repository=$(srv_directory h2)/backups
  quick_repository "$repository"
  require "the gallery writes files" in_container gallery_app \
    "echo '$lost_photo' >/photos/lost; echo intact >/photos/kept; echo unread >/inbox/letter"
  require "a destination is added" \
    home backup add local /srv/backups --password-file "$FLEET/password" --schedule '0 3 1 7 *' --max-freeze 20s
  require "and gets a backup" home backup run
  require "the blob of a file is damaged" \
    flip_blob "$repository/volumes" "$(sha256sum <<<"$lost_photo" | cut -c -64)"
  require "that file is deleted, and a volume is emptied" \
    in_container gallery_app 'busybox rm /photos/lost /inbox/letter; echo later >/photos/new'
  require "a repair cannot heal the snapshot" says 'could not be healed' home backup repair local --yes
  require "and marks it" has_damage_marks
  require "the snapshot is restored in part" refuses 1 'missing or incomplete' \
    home backup restore gallery_photos --at "$(first_backup_time)" --as rescued --partial
}

# An OCI archive does not have containerd's labels, in which Warren notes where an image came from.
export_images() {
  local names
  mkdir -p "$MACHINE/images"
  c h2 images list | awk 'NR > 1 && $1 !~ /web:demo/ { print $1, $NF }' >"$MACHINE/images/labels" &&
    mapfile -t names < <(cut -d ' ' -f 1 "$MACHINE/images/labels") &&
    c h2 images export "$MACHINE/images/images.tar" "${names[@]}"
}

record_server() {
  local view
  mkdir "$out"/{fixtures,expected}/server
  section "the server"
  home_up
  hide_machine h2
  cp -r "$release"/files/server/* "$(srv_directory h2)"
  chmod -R u=rwX,go=rX "$(srv_directory h2)"
  # Docker and restic keep the real time.
  set_clock "$(date +%s)"
  require "containerd starts" start_containerd h2
  require "a registry runs" registry_up h2
  require "and has images" publish_first_images
  require "the node starts" starts h2 cluster init --node-id home --cpu 2 --memory 2
  require "a stack with update policies is deployed" deploy h2 /srv/feed
  require "its tag gets a second image" publish feed:1 two
  require "a stack with a GPU is deployed" deploy h2 /srv/gallery
  create_server_takeover
  create_server_histories
  create_server_updates
  create_server_backups

  section "recording the server"
  for view in "${server_views[@]}" "${history_views[@]}" trash loaded_images snapshots server_conditions; do
    require "$view" save "expected/server/$view.json" "view_$view" h2
  done
  require "backup" home cluster backup "$out/fixtures/server/backup"
  require "images" export_images
  require "the node stops" ends TERM h2
  fleet_power_off h2
  pack server/node "$(data_directory h2)"
  pack server/srv "$(srv_directory h2)" --exclude ./bin --exclude backingFsBlockDev --exclude ./docker/buildkit
  pack server/images "$MACHINE/images"
  pack server/registry "$FLEET/registry"
  # More than five minutes, so that later usage is not added to a recorded period.
  echo $(($(date +%s) + clock_shift + 360)) >"$out/fixtures/server/time"
  record_usage
  fleet_down
}
