#!/usr/bin/env bash
# push-image.sh ARCHIVE NAME [TAG]: on a test host, pushes an archive of scripts/oci-image.sh as 127.0.0.1:5000/NAME:TAG.
# CONFIG is a jq filter that changes the image's settings, which makes another image of the same layers.
# With it, CREATED sets the time at which the image was built.
set -euo pipefail
archive=$1 repository=http://127.0.0.1:5000/v2/$2
blob() { tar -xOf "$archive" "blobs/${1/://}"; }
put() { curl -fsS --noproxy '*' -X PUT -H "Content-Type: $1" --data-binary @- "$2"; }
upload() {
  local location
  location=$(curl -fsS --noproxy '*' -X POST -w '%header{location}' "$repository/blobs/uploads/")
  put application/octet-stream "$location&digest=$1"
}

manifest=$(tar -xOf "$archive" index.json | jq -r '.manifests[0].digest')
for digest in $(blob "$manifest" | jq -r '.config.digest, .layers[].digest'); do
  blob "$digest" | upload "$digest"
done
document=$(blob "$manifest")
if [ -z "${CONFIG:-}" ]; then
  blob "$manifest" | put application/vnd.oci.image.manifest.v1+json "$repository/manifests/${3:-latest}"
  exit
fi
config=$(blob "$(jq -r .config.digest <<<"$document")" | jq -ac ".config |= ($CONFIG) | .created = (env.CREATED // .created)")
digest=sha256:$(printf %s "$config" | sha256sum | cut -d' ' -f1)
printf %s "$config" | upload "$digest"
jq -c ".config += {digest: \"$digest\", size: ${#config}}" <<<"$document" |
  put application/vnd.oci.image.manifest.v1+json "$repository/manifests/${3:-latest}"
