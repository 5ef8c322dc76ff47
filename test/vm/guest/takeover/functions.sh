# shellcheck shell=bash disable=SC2016
# The system's own Docker, and two projects: "notes", which Docker runs first, and "built".

# start_docker USES_CONTAINERD_STORE
start_docker() {
  mkdir -p /etc/docker
  echo "{\"features\": {\"containerd-snapshotter\": $1}}" >/etc/docker/daemon.json
  systemctl enable --now docker
  equal "$(docker info --format json | jq '.DriverStatus | tostring | contains("io.containerd.snapshotter")')" "$1"
}

# in_project NAME COMMAND...
in_project() { env -C ~/"$1" "${@:2}"; }

docker_runs_notes() {
  local image
  cp -R /srv/test/guest/takeover/{notes,built} ~
  image=$(mktemp -d)
  ctr --namespace warren images mount docker.io/library/web:demo "$image"
  # A layer that only Docker has so far, since containerd shares it with Warren's namespace.
  tar -C "$image" -c . | docker import --change 'VOLUME /cache' --change 'ENV PATH=/bin' - notes:1
  ctr --namespace warren images unmount --rm "$image"
  in_project notes docker compose up -d
}
docker_shares_containerd() { ctr --namespace moby tasks list | grep RUNNING && equal "$(pgrep -cx containerd)" 1; }

# list_data docker|warren: the names, owners, modes and contents of the service's files, except its log.
list_data() {
  in_project notes "$1" compose exec -T app sh -ec '
    for file in $(busybox find /data /cache /files ! -name log | busybox sort); do
      busybox stat -c "%N %u:%g %a %F" "$file"
      [ ! -f "$file" ] || busybox sha256sum "$file"
    done'
}
write_data() {
  in_project notes docker compose exec -T app sh -ec '
    for directory in /data /cache /files; do
      busybox mkdir -m 750 $directory/private
      busybox head -c 1000000 /dev/urandom >$directory/private/random
      busybox ln -s private/random $directory/link
      busybox chown -R 33:33 $directory/private
    done
    echo first >/data/log'
  list_data docker >~/data.list
  equal "$(grep -cE '^[0-9a-f]{64} ' ~/data.list)" 6
}

take_over() { in_project notes warren compose up -d --from-docker --wait-timeout 300; }
has_same_data() { list_data warren | diff ~/data.list -; }
has_last_write() { equal "$(in_project notes warren compose exec -T app cat /data/log | xargs)" 'first last'; }
docker_has_stopped() {
  equal "$(docker inspect --format '{{.State.Running}} {{.HostConfig.RestartPolicy.Name}}' notes-app-1)" 'false no'
}

deploy_built() {
  in_project built warren compose up --build --wait --wait-timeout 300
  equal "$(in_project built warren compose exec -T app cat /www/origin)" built
}
remove_projects() { in_project notes warren compose down && in_project built warren compose down; }

site=/srv/test/guest/takeover/site.yaml
swarm_runs_site() {
  local manifest layer
  blob() { tar -xOf /srv/web.tar "blobs/${1/://}"; }
  manifest=$(tar -xOf /srv/web.tar index.json | jq -r '.manifests[0].digest')
  layer=$(blob "$manifest" | jq -r '.layers[0].digest')
  blob "$layer" | docker import --change 'ENV PATH=/bin' - web:demo
  docker swarm init --advertise-addr "$(hostname -I | cut -d' ' -f1)"
  docker stack deploy --detach=false --resolve-image never -c $site site
}
has_second_ports() {
  equal "$(warren node list -o json | jq -r '.[] | .apiAddress, .raftAddress | sub(".*:"; "")' | xargs)" '24781 24782'
}
take_site_over() {
  refuses 1 'came from no registry' warren takeover --swarm site -c $site
  docker save web:demo | warren image load - --timeout 5m
  warren takeover --swarm site -c $site --timeout 5m
  warren service exec site_web -- sh -c 'echo warren >/www/writer' </dev/null
}
swarm_has_stopped() { equal "$(docker ps -q)$(docker service inspect --format '{{json .Endpoint.Ports}}' site_web)" null; }
return_site() { warren takeover --undo --swarm site --timeout 5m; }
swarm_serves_site() {
  eventually says warren curl -fsS -m 10 "http://$(hostname -I | cut -d' ' -f1):8080/writer"
  equal "$(warren service list -q)" ''
}
