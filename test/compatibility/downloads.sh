# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release and out, and fleet.sh sets log
# A half-finished download, for the office (office.sh) and for the rolling upgrade. The node has the manifest
# and the configuration of an image, and the first bytes of its only layer.
use registry

large_image=127.0.0.1:5000/large:1
arrived_bytes=8000

# large_layer HOST: the digest of that layer, from the registry on the host.
large_layer() {
  on "$1" curl -fsS --noproxy '*' -H 'Accept: application/vnd.oci.image.manifest.v1+json' \
    127.0.0.1:5000/v2/large/manifests/1 | jq -er '.layers[0].digest'
}

# publish_large_image HOST: /noise has twice the bytes that will arrive, and /noise.sum has its checksum.
publish_large_image() {
  mkdir "$MACHINE/large" && head -c $((2 * arrived_bytes)) /dev/urandom >"$MACHINE/large/noise" &&
    env -C "$MACHINE/large" sha256sum noise >"$MACHINE/large/noise.sum" &&
    "$ROOT/scripts/oci-image.sh" "$MACHINE/large" "$MACHINE/large.tar" large:1 '{"Env": ["PATH=/bin"]}' &&
    on "$1" "$E2E/helpers/push-image.sh" "$MACHINE/large.tar" large 1
}

# with_cut_layer HOST COMMAND...: meanwhile the registry has only the first bytes of the layer.
with_cut_layer() {
  local digest file status=0
  digest=$(large_layer "$1") || return 1
  file=$FLEET/registry/docker/registry/v2/blobs/sha256/${digest:7:2}/${digest:7}/data
  cp "$file" "$MACHINE/whole-layer" && truncate -s "$arrived_bytes" "$file" || return 1
  "${@:2}" || status=$?
  cp "$MACHINE/whole-layer" "$file" && return "$status"
}

# has_partial_layer HOST: from 0.8.0 on, the repository follows the digest in the name of a download.
has_partial_layer() { c "$1" content active | grep -E "$(large_layer "$1")( \S+)?\s+$((arrived_bytes / 1000))kB"; }

# sent_rest_of_layer HOST: the registry has answered a request for a range, with the bytes that were missing.
sent_rest_of_layer() {
  local digest size
  digest=$(large_layer "$1") &&
    size=$(stat -c %s "$FLEET/registry/docker/registry/v2/blobs/sha256/${digest:7:2}/${digest:7}/data") &&
    grep -F "/blobs/$digest HTTP/1.1\" 206 $((size - arrived_bytes)) " "$log/registry.out"
}

# postpone_expiry DATABASE: containerd keeps the real time, and drops a partial download and its lease after a day. So
# their dates move to the year 2200. In the database a value follows its key, and only the header has a checksum.
postpone_expiry() {
  python3 - "$1" <<'PYTHON'
import pathlib, re, sys
file = pathlib.Path(sys.argv[1])
data, leases = re.subn(rb"(?<=containerd\.io/gc\.expire)\d{4}", b"2200", file.read_bytes())
# Go's binary form of a time: a version, then the seconds since the year 1.
seconds = (2199 * 31556952).to_bytes(8)
data, downloads = re.subn(rb"(?s)(?<=expireat\x01).{8}", lambda _: seconds, data)
file.write_bytes(data)
sys.exit(not (leases and downloads))
PYTHON
}

# containerd's files are saved before its first container, whose settings would depend on this machine.
record_download() {
  require "the registry has a larger image" publish_large_image h2
  require "its pull fails halfway" with_cut_layer h2 refuses 1 'answered 416' m1 image pull "$large_image" --node w2
  require "and leaves a part of the layer" has_partial_layer h2
  require "containerd's files are copied" cp -a "$(containerd_directory h2)" "$MACHINE/containerd"
  require "and will not expire" postpone_expiry "$MACHINE/containerd/io.containerd.metadata.v1.bolt/meta.db"
  pack office/containerd "$MACHINE/containerd"
}

check_download() {
  check "the worker has kept the part of a layer" has_partial_layer h2
  check "the pull is finished" m1 image pull "$large_image" --node w2
  check "with only the rest of that layer" eventually 10 sent_rest_of_layer h2
  check "the image runs" create_on_worker large "$large_image"
  check "and its file is whole" office_prints large 'busybox sha256sum -c /noise.sum' 'noise: OK'
}
