#!/usr/bin/env bash
# push-image.sh ARCHIVE NAME [TAG]: on a test host, pushes an archive of scripts/oci-image.sh as 127.0.0.1:5000/NAME:TAG.
set -euo pipefail
archive=$1 repository=http://127.0.0.1:5000/v2/$2
blob() { tar -xOf "$archive" "blobs/${1/://}"; }
put() { blob "$1" | curl -fsS --noproxy '*' -X PUT -H "Content-Type: $2" --data-binary @- "$3"; }

manifest=$(tar -xOf "$archive" index.json | jq -r '.manifests[0].digest')
for digest in $(blob "$manifest" | jq -r '.config.digest, .layers[].digest'); do
  upload=$(curl -fsS --noproxy '*' -X POST -w '%header{location}' "$repository/blobs/uploads/")
  put "$digest" application/octet-stream "$upload&digest=$digest"
done
put "$manifest" application/vnd.oci.image.manifest.v1+json "$repository/manifests/${3:-latest}"
