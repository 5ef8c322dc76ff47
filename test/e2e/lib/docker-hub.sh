# shellcheck shell=bash
# A stand-in for Docker Hub (helpers/docker-hub.py) on a test host. A PLACE is the words that run a command on a host,
# such as `on h1` or `on_host`.
use checks

HUB=$MACHINE/hub
hub_names=(registry-1.docker.io auth.docker.io cdn.docker.test mirror.test)

# hub_start ADDRESS HOSTS-FILE PLACE...: also adds its names to that file.
hub_start() {
  local names=("${hub_names[@]/#/DNS:}")
  mkdir -p "$HUB"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=hub -days 2 \
    -addext "subjectAltName=$(IFS=, && echo "${names[*]}")" -keyout "$HUB/key.pem" -out "$HUB/ca.crt" 2>/dev/null
  cat "$HUB/ca.crt" >>"$HUB/key.pem"
  echo "$1 ${hub_names[*]}" >>"$2"
  "${@:3}" setsid "$E2E/helpers/docker-hub.py" serve "$HUB" "$1" "$HUB/key.pem" </dev/null >>"$HUB/out" 2>&1 &
  disown
  eventually 30 "${@:3}" curl -fsS --noproxy '*' --cacert "$HUB/ca.crt" https://auth.docker.io/token
  hub_forget
}
# hub_trust PLACE...: that host trusts it as it would the real one.
hub_trust() { "$@" mount --bind "$HUB/ca.crt" /etc/ssl/certs/ca-certificates.crt; }

# hub_publish REPOSITORY:TAG VERSION [MEGABYTES...]: busybox, which serves VERSION at /version on port 80, with a further
# layer of random bytes for each size.
hub_publish() {
  local layers=$HUB/layers applet size number=1
  rm -rf "$layers"
  mkdir -p "$layers"/{1,9/www}
  if [ ! -d "$HUB/base" ]; then
    install -D "$(command -v busybox)" "$HUB/base/bin/busybox"
    for applet in sh cat cp echo head httpd sleep; do ln -s busybox "$HUB/base/bin/$applet"; done
  fi
  for size in "${@:3}"; do
    mkdir -p "$layers/$number"
    head -c "${size}M" /dev/urandom >"$layers/$number/random$number"
    number=$((number + 1))
  done
  echo "$2" >"$layers/9/www/version"
  "$E2E/helpers/docker-hub.py" publish "$HUB" "$1" '{"Env": ["PATH=/bin"], "Cmd": ["httpd", "-f", "-h", "/www"]}' \
    "$HUB/base" "$layers"/*
}

hub_forget() { : >"$HUB/requests" && : >"$HUB/bytes"; }
# The GETs of manifests that count against the allowance, and the bytes of blobs, since hub_forget.
hub_manifest_gets() { grep -c '^GET .*/manifests/.* 200$' "$HUB/requests" || true; }
hub_bytes() { awk '{ sum += $1 } END { print sum + 0 }' "$HUB/bytes"; }
hub_has_sent() { [ "$(hub_bytes)" -ge "$1" ]; }
hub_manifest() { cat "$HUB/blobs/$(jq -r '.manifests[0].digest' "$HUB/blobs/$(<"$HUB/tags/$1")")"; }
# hub_size REPOSITORY:TAG: the bytes of its configuration and layers.
hub_size() { hub_manifest "$1" | jq '[.config, .layers[] | .size] | add'; }
hub_largest_layer() { hub_manifest "$1" | jq '[.layers[].size] | max'; }
# hub_sent_at_most PERCENT REPOSITORY:TAG: of that image's size.
hub_sent_at_most() {
  echo "sent $(hub_bytes) bytes for an image of $(hub_size "$2")"
  [ "$(hub_bytes)" -le $(($(hub_size "$2") * $1 / 100)) ]
}
