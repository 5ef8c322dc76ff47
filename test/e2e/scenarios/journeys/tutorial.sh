# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Follows docs/start/tutorial.md on fresh servers. The page is read from top to bottom:
#
#   a block of sh            runs on server1, as printed, and must succeed, or exit with 1 if the page shows a ✗
#   a block of text          each line must be in the output of the block before; ids, numbers and blanks may differ
#   the block of yaml        is saved as compose.yaml
#   <!-- test: repeat -->    the next block may be repeated until it prints that
#   <!-- test: COMMAND -->   runs a function of this file, for what the reader does or sees away from the terminal
#
# The host "outside" stands in for the internet: it is Docker Hub, with images made from Debian's packages, and ntfy.
use alerts probes servers ingress
fleet_up server1 server2 server3 outside
steps=$MACHINE/steps
mkdir "$steps"

# Its applets are links, as in the official image.
busybox_image() {
  local root=$MACHINE/busybox applet
  install -D "$(command -v busybox)" "$root/bin/busybox"
  for applet in $(busybox --list | grep -vx busybox); do ln -s busybox "$root/bin/$applet"; done
  "$E2E/../../scripts/oci-image.sh" "$root" "$root.tar" busybox '{"Env":["PATH=/bin"],"Cmd":["sh"]}' && echo "$root.tar"
}
# publish ARCHIVE NAME:TAG
publish() { on outside "$E2E/helpers/push-image.sh" "$1" "library/${2%:*}" "${2#*:}"; }
docker_hub() {
  echo "{version: 0.1, storage: {filesystem: {rootdirectory: $FLEET/registry}}, http: {addr: ':5000'}}" \
    >"$FLEET/registry.yaml"
  on outside setsid -f docker-registry serve "$FLEET/registry.yaml" </dev/null >"$log/registry" 2>&1
  eventually 30 on outside curl -fsS --noproxy '*' 127.0.0.1:5000/v2/ &&
    publish "$(busybox_image)" busybox:1.37 && publish "$(debian_image redis)" redis:7 &&
    publish "$(traefik_image)" "$(traefik_name)"
}
# fresh_server HOST: with a home for root and a /var/backups of its own, and "outside" as its Docker Hub.
fresh_server() {
  server "$1" && mkdir "$FLEET/$1-backups" && on "$1" bash -es "$FLEET/$1-backups" "$keys" <<'END'
mount --bind "$1" /var/backups
sed -i '/^root:/s|:/root:|:/home/root:|' /etc/passwd
install -D -m 600 "$2/user" /home/root/.ssh/id_ed25519
echo "server2,server3 $(cat "$2/host.pub")" >/home/root/.ssh/known_hosts
mkdir -p /etc/containerd/certs.d/docker.io
echo 'server = "http://outside:5000"' >/etc/containerd/certs.d/docker.io/hosts.toml
END
}
download() {
  "$E2E/../../scripts/package.sh" "$WARREN" "$MACHINE/dist" && on server1 cp "$MACHINE"/dist/*.deb /home/root
}
check "Docker Hub has the images" docker_hub
require "ntfy listens" start_receiver outside
for host in server1 server2 server3; do require "$host is a fresh server" fresh_server $host; done
check "the reader has the package" download

# typed SCRIPT: in the reader's shell, which keeps its directory from one block to the next.
echo /home/root >"$steps/directory"
typed() {
  on server1 env -i HOME=/home/root PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 \
    bash -eo pipefail -c 'cd "$(cat "$0")"; eval "$1"; pwd >"$0"' "$steps/directory" "$1" </dev/null
}
without_details() {
  sed -E 's/\b[a-z0-9]{20}\b|\b[0-9a-f]{8}\b/ID/g; s/[0-9.]+ ?(ms|s|m|[KMG]i?B|B)\b|[0-9]+/N/g; s/ +/ /g'
}
# matches_page STEP: its block succeeds, and prints what the page shows.
matches_page() {
  local script status=0 expected=0
  ! grep -qs ^✗ "$1.text" || expected=1
  script=$(sed -e 's|https://ntfy.sh/YOUR-TOPIC|http://outside:8000/ntfy|' \
    -e "s|_amd64.deb|_$(dpkg --print-architecture).deb|" "$1.sh")
  typed "$script" >"$1.out" 2>&1 || status=$?
  cat "$1.out"
  equal $status $expected || return 1
  [ -e "$1.text" ] || return 0
  ! without_details <"$1.text" | grep -vxFf <(without_details <"$1.out") | sed 's/^/not printed: /' | grep .
}

received_test() { received ntfy 'any(.status == 200)'; }
received_alert() { eventually 120 received ntfy 'any(.text | test("node server2 is down"))'; }
visits() { typed 'warren compose exec -T redis redis-cli get visits'; }
cut_power() {
  visits_before=$(visits) || return 1
  fleet_cut "$1"
  fleet_power_off "$1"
}
counts_on() { ((visits_before > 0 && $(visits) > visits_before)); }

# Splits the page into NUMBER.sh with its .text and .repeat, NUMBER.yaml and NUMBER.test.
awk -v steps="$steps" '
  function path(extension) { return sprintf("%s/%03d.%s", steps, number, extension) }
  file && /^```$/ { file = ""; next }
  file { print >file; next }
  /^```(sh|yaml)$/ { number++; if (repeats) print "" >path("repeat"); repeats = 0 }
  /^```(sh|yaml|text)$/ { file = path(substr($0, 4)); next }
  /^ *```/ { print "a block that would not be tested, in line " NR; exit 1 }
  /^<!-- test: repeat -->$/ { repeats = 1; next }
  sub(/^<!-- test: /, "") && sub(/ -->$/, "") { number++; print >path("test") }
' "$E2E/../../docs/start/tutorial.md"

for file in "$steps"/[0-9]*; do
  step=${file%.*}
  case $file in
    *.yaml) check "compose.yaml is saved" typed "cp $file compose.yaml" ;;
    *.test)
      read -ra words <"$file"
      check "${words[*]}" "${words[@]}"
      ;;
    *.sh)
      patience=0
      [ ! -e "$step.repeat" ] || patience=180
      check "$(grep -m1 -v '^ ' <(tac "$file"))" eventually $patience matches_page "$step"
      ;;
  esac
done
