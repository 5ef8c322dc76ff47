# shellcheck shell=bash disable=SC2016
# suite: test-all
# A server has a monitor, a backup tool, a build and a registry on its LAN. Its owner follows the takeover's last lines,
# removes Docker, and updates.
use takeover
log=$MACHINE
machine_boot
start_surroundings
mkdir -p "$MACHINE"/etc/{upper,work} "$MACHINE/dpkg" "$PROJECT/site"
on_host sh -ec 'mount -t overlay -o "lowerdir=/etc,upperdir=$0/etc/upper,workdir=$0/etc/work" overlay /etc
  mount --bind "$0/resolv.conf" /etc/resolv.conf; mount --bind "$0/hosts" /etc/hosts' "$MACHINE"
for file in /usr/bin/{docker,podman,buildah}; do [ ! -e "$file" ] || on_host mount --bind /dev/null "$file"; done
# The test host's Docker is unpacked, so dpkg gets a database in which it is installed.
printf 'Package: %s\nStatus: install ok installed\nVersion: 1\nArchitecture: all\nMaintainer: -\nDescription: -\n\n' \
  containerd docker.io runc >"$MACHINE/dpkg/status"
unpack_docker
settings=$(jq '."insecure-registries" = ["192.0.2.0/24"]' "$MACHINE/docker.json")
echo "$settings" >"$MACHINE/docker.json"
require "Docker runs" docker_start
load_images docker
publish() { on_host "CONFIG=.Env += [\"VERSION=$1\"]" "$E2E/helpers/push-image.sh" "$MACHINE/images/box.tar" app "$1"; }
publish 1
for image in henrygd/beszel-agent offen/docker-volume-backup; do dock tag box:1 $image; done

cat >"$PROJECT/compose.yaml" <<'END'
x-socket: &socket {restart: always, volumes: ["/var/run/docker.sock:/var/run/docker.sock"]}
services:
  app: {image: "outside.test:5000/app:1", restart: always}
  site: {build: site, restart: always, ports: ["8000:80"]}
  monitor: {<<: *socket, image: henrygd/beszel-agent}
  backup: {<<: *socket, image: offen/docker-volume-backup}
END
printf 'FROM outside.test:5000/app:1\nCOPY --link index.html /www/\n' >"$PROJECT/site/Dockerfile"
echo one >"$PROJECT/site/index.html"
check "Docker runs the project" in_project docker-compose up -d
dock create --name forgotten box:1 >/dev/null
dock run --rm -v photos:/data --entrypoint sh box:1 -c 'echo one >/data/photo'
require "Warren starts beside it" warren_start
ask() { in_project "DPKG_ADMINDIR=$MACHINE/dpkg" "$WARREN" takeover --all "$@" >"$log/answer" 2>&1 || ! cat "$log/answer"; }
answer_has() { sed -n '/Docker be removed/,$p' "$log/answer" | grep -F "$1" || ! cat "$log/answer"; }
hosts_file=$MACHINE/etc/upper/containerd/certs.d/outside.test:5000/hosts.toml

check "a dry run" ask --dry-run
check "plans the registry's file" grep -F 'write /etc/containerd/certs.d/outside.test:5000/hosts.toml' "$log/answer"
check "without writing it" test ! -e "$hosts_file"
check "and answers" answer_has 'afterwards? Not yet'
foreseen=$(sed -n '/Docker be removed/,$p' "$log/answer" | grep '^  ' | sort)
check "the takeover" ask
for line in "warren takeover forgotten" "the volumes photos;" "shop_monitor: Beszel" "docker_logs: true" "'warren backup add'" \
  "only Docker can build shop_site; run 'apt-get install buildah'"; do
  check "says: $line" answer_has "$line"
done
check "as the dry run did" equal "$(sed -n '/Docker be removed/,$p' "$log/answer" | grep '^  ' | sort)" "$foreseen"
check "the backup tool is refused" says 403 compose exec -T backup docker-request 'POST /containers/shop-app-1/stop' </dev/null
check "which is a condition" eventually 30 refuses 1 docker-write-refused on_host "$WARREN" status -o json

echo "  -- the owner follows the advice"
dock rm forgotten >/dev/null
dock volume rm photos >/dev/null
sed -i -e '/backup:/d' -e 's/beszel-agent/&, x-warren: {docker_logs: true}/' "$PROJECT/compose.yaml"
check "the tools are changed" compose up -d --remove-orphans
on_host umount /usr/bin/buildah
check "with Buildah, the question" ask
check "finds what it cannot build" answer_has 'leave --link out'
sed -i 's/--link //' "$PROJECT/site/Dockerfile"
dock tag box:1 own-base:1
sed -i.kept 's/^FROM .*/FROM own-base:1/' "$PROJECT/site/Dockerfile"
check "with a base that was made by hand, the question" ask
check "names it" answer_has 'only Docker has docker.io/library/own-base:1'
mv "$PROJECT/site/Dockerfile"{.kept,}
check "a dry run" ask --dry-run
check "says yes" answer_has "Yes, but that ends 'warren takeover --undo'"
check "without the command" finds_nothing grep apt-get "$log/answer"
check "the question" ask
check "gets the command" answer_has '  apt-mark manual containerd runc && apt-get remove docker.io'
mv "$PROJECT/compose.yaml"{,.kept}
check "without the project's file, the question" ask
check "says which build it has not checked" answer_has 'whether Buildah can build shop_site'
mv "$PROJECT/compose.yaml"{.kept,}

echo "  -- without Docker"
in_machine pkill -x dockerd
eventually 60 refuses 1 'docker.sock' dock info
rm -rf "$MACHINE/disk/docker" "$MACHINE"/bin/docker*
publish 2
sed -i 's/app:1/app:2/' "$PROJECT/compose.yaml"
echo two >"$PROJECT/site/index.html"
check "an update pulls and builds" compose up -d --build --wait
check "the application has its new version" says VERSION=2 compose exec -T app env </dev/null
check "and the site its new page" equal "$(on_host curl -fsS -m 5 192.0.2.1:8000)" two
check "status is healthy" eventually 60 on_host "$WARREN" status
