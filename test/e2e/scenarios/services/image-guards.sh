# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# A deployer that knows all digests of another stack's image gets none of its files. Pulls cope with odd registries,
# and with a disk that something else has filled.
use fleet probes full-disk
fleet_up h1 laptop
require "a small disk" make_disk h1 500M mkfs.ext4
require "a cluster begins" starts h1 cluster init --node-id h1
require "an image is loaded" load_image h1

# pack NAME TEXT [MEGABYTES]: unpacks a new image into $MACHINE/NAME. Its file /content has the text.
pack() {
  local root=$MACHINE/$1.root
  install -D "$(command -v busybox)" "$root/bin/busybox"
  echo "$2" >"$root/content"
  head -c "${3:-0}M" /dev/urandom >"$root/ballast"
  "$E2E/../../scripts/oci-image.sh" "$root" "$MACHINE/$1.tar" "localhost/$1:1" '{"Cmd": ["/bin/busybox", "sleep", "600"]}'
  mkdir "$MACHINE/$1" && tar -C "$MACHINE/$1" -xf "$MACHINE/$1.tar"
}
# serve NAME PORT
serve() {
  on h1 setsid "$E2E/helpers/layout-registry.py" "$2" "$MACHINE/$1" </dev/null >>"$log/registries.out" 2>&1 &
  disown
  eventually 30 on h1 curl -fsSI --noproxy '*' "127.0.0.1:$2/v2/"
}
blob() { echo "$MACHINE/$1/blobs/${2/://}"; }
root_of() { jq -r '.manifests[0].digest' "$MACHINE/$1/index.json"; }
manifest_of() { cat "$(blob "$1" "$(root_of "$1")")"; }
# store NAME: keeps standard input as a blob, and prints the fields of its descriptor.
store() {
  local digest
  cat >"$MACHINE/blob"
  digest=sha256:$(sha256sum <"$MACHINE/blob" | cut -d' ' -f1)
  cp "$MACHINE/blob" "$(blob "$1" "$digest")"
  echo "{\"digest\": \"$digest\", \"size\": $(stat -c %s "$MACHINE/blob")}"
}
# set_manifest NAME: makes standard input the image's manifest.
set_manifest() {
  jq --argjson new "$(store "$1")" '.manifests[0] += $new' "$MACHINE/$1/index.json" >"$MACHINE/index"
  mv "$MACHINE/index" "$MACHINE/$1/index.json"
}
# deploy STACK IMAGE COMMAND...
deploy() {
  echo "services: {app: {image: '$2', stop_grace_period: 0s, deploy: {update_config: {monitor: 0s}}}}" >"$MACHINE/$1.yaml"
  "${@:3}" stack deploy -c "$MACHINE/$1.yaml" "$1" --timeout 20s
}
ci() { on laptop env "HOME=$MACHINE/home" "$WARREN" --context ci "$@"; }
has_content() { equal "$(api service exec "$1" -- /bin/busybox cat /content)" "$2"; }

pack bank-app hunter2
require "another stack's build is loaded" api image load "$MACHINE/bank-app.tar"
require "and runs" deploy bank localhost/bank-app:1 api
require "the deployer's stack exists" deploy shop web:demo api
api context export "$MACHINE/ci.json" --name ci --role deployer --stack shop --address h1:8080 >/dev/null
require "a deployer has a context" on laptop env "HOME=$MACHINE/home" "$WARREN" context import ci "$MACHINE/ci.json"
# is_refused IMAGE TEXT: the deploy fails, and no container of the deployer has the other stack's file.
is_refused() {
  refuses '1|6' "$2" deploy shop "$1" ci &&
    finds_nothing grep hunter2 <<<"$(ci service exec shop_app -- /bin/busybox cat /content 2>&1)"
}

echo "  -- through a registry of the deployer's own"
pack empty nothing && serve empty 5001
check "the image's digest is refused" is_refused "127.0.0.1:5001/x@$(root_of bank-app)" 404
pack layers nothing && serve layers 5002
manifest_of layers | jq -c --argjson other "$(manifest_of bank-app)" '.config = $other.config | .layers = $other.layers' |
  set_manifest layers
check "so is a manifest that names its layers" is_refused 127.0.0.1:5002/x:1 404
pack shop-app nothing && serve shop-app 5003
config=$(store shop-app <"$(blob bank-app "$(manifest_of bank-app | jq -r .config.digest)")")
manifest_of shop-app | jq -c --argjson config "$config" '.config += $config' | set_manifest shop-app
check "and a configuration that names its diff ids" is_refused 127.0.0.1:5003/x:1 'unpacks to'

echo "  -- through an archive"
load() { tar -C "$MACHINE/shop-app" -cf "$MACHINE/forged.tar" . && ci image load "$MACHINE/forged.tar"; }
check "the diff ids are refused" refuses '1|2' 'unpacks to' load
manifest_of bank-app | set_manifest shop-app
check "so is an archive without the layer" refuses '1|2' 'lacks' load
layer=$(manifest_of bank-app | jq -r '.layers[0].digest')
head -c "$(stat -c %s "$(blob bank-app "$layer")")" /dev/zero >"$(blob shop-app "$layer")"
check "or with other bytes under its name" refuses '1|2' 'does not have that digest' load
check "and none was loaded" lacks shop-app api image list
check "a whole archive of its own is loaded" ci image load "$MACHINE/shop-app.tar"
check "again, without its layer" ci image load "$MACHINE/shop-app.tar"
check "and runs" deploy shop localhost/shop-app:1 ci
check "with its own files" has_content shop_app nothing

echo "  -- a registry that has the bytes"
serve bank-app 5004
check "may supply them again" api image pull 127.0.0.1:5004/a:1
rm "$(blob bank-app "$layer")"
check "and then need not, for another repository" api image pull 127.0.0.1:5004/b:1

echo "  -- odd registries"
pack broken whole 2 && serve broken 5005
touch "$MACHINE/broken/cut"
check "a download that breaks is finished by a server that refuses Range" on h1 timeout 60 "$WARREN" image pull 127.0.0.1:5005/x:1
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own -days 2 \
  -keyout "$MACHINE/key.pem" -out "$MACHINE/certificate.pem" 2>/dev/null
echo "{version: 0.1, storage: {inmemory: {}},
  http: {addr: '127.0.0.1:5006', tls: {certificate: $MACHINE/certificate.pem, key: $MACHINE/key.pem}}}" >"$MACHINE/tls.yaml"
on h1 setsid docker-registry serve "$MACHINE/tls.yaml" </dev/null >>"$log/registries.out" 2>&1 &
disown
eventually 30 on h1 curl -fsSk --noproxy '*' https://127.0.0.1:5006/v2/
# As a takeover writes it for an insecure registry.
on h1 sh -ec 'mount -t tmpfs tmpfs /etc/containerd; mkdir -p /etc/containerd/certs.d/$0
  printf "server = \"http://$0\"\n[host.\"https://$0\"]\nskip_verify = true\n" >/etc/containerd/certs.d/$0/hosts.toml' 127.0.0.1:5006
check "a self-signed registry's own answer is reported" refuses '1|3' MANIFEST_UNKNOWN api image pull 127.0.0.1:5006/x:wrong

echo "  -- a disk that is full for a while"
pack large whole 30 && serve large 5007
touch "$MACHINE/large/hold"
require "a service needs an image" api service create large --image 127.0.0.1:5007/x:1 --detach
require "whose download begins" eventually 30 test -e "$MACHINE/large/held"
on h1 sh -c 'fallocate -l $(($(df -B1 --output=avail /var/lib/warren | tail -1) - 20000000)) /var/lib/warren/ballast'
rm "$MACHINE/large/hold"
check "another file takes its room" eventually 60 says 'does not fit' api service ps large
on h1 rm /var/lib/warren/ballast
check "once that is deleted, the service starts" eventually 90 has_content large whole
