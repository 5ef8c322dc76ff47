#!/usr/bin/env bash
# web-image.sh OUT.tar [NAME [HEALTHCHECK]]: makes a small web server image as an OCI layout archive, from the distribution's own busybox, without a registry.
# GET / answers a page, GET /cgi-bin/whoami the name of the replica that answered. HEALTHCHECK is what the image's configuration has under that name.
# With VOLUME in the environment, the image declares that path as a volume. BUSYBOX names another static busybox.
set -euo pipefail
out=$1 name=${2:-web:demo} healthcheck=${3:-null}
volumes=''
[ -z "${VOLUME:-}" ] || volumes=',"Volumes":{"'$VOLUME'":{}}'
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root
busybox=${BUSYBOX:-$(command -v busybox)}

mkdir -p "$root"/{bin,etc,tmp,proc,sys,dev,run,www/cgi-bin}
chmod 1777 "$root/tmp"
cp "$busybox" "$root/bin/busybox"
for applet in sh ls cat echo hostname httpd ps sleep wget kill id env ip nc; do ln -s busybox "$root/bin/$applet"; done
printf 'root:x:0:0:root:/root:/bin/sh\nwww:x:33:33:www:/www:/bin/false\n' >"$root/etc/passwd"
printf 'root:x:0:\nwww:x:33:\n' >"$root/etc/group"
printf '<h1>Hello from Warren</h1>\n' >"$root/www/index.html"
# The image's own shell expands $(hostname), at each request.
# shellcheck disable=SC2016
printf '#!/bin/sh\nprintf "Content-Type: text/plain\\r\\n\\r\\n%%s\\n" "$(hostname)"\n' >"$root/www/cgi-bin/whoami"
chmod 0755 "$root/www/cgi-bin/whoami"

"$(dirname "$0")/oci-image.sh" "$root" "$out" "$name" \
  '{"Env":["PATH=/bin"],"Cmd":["httpd","-f","-v","-p","80","-h","/www"],"ExposedPorts":{"80/tcp":{}},"StopSignal":"SIGTERM","Healthcheck":'"$healthcheck$volumes}"
