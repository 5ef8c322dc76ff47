#!/usr/bin/env bash
# images.sh DIRECTORY: makes the images of the cases there, from this machine's busybox.
set -euo pipefail
out=$1
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"
mkdir -p "$out" "$root"/{bin,etc,root,run,www}
install -d -m 1777 "$root/tmp"
install -d -o 1000 -g 1000 -m 750 "$root"/{home/app,seed}
echo seeded >"$root/seed/file"
echo hello >"$root/www/index.html"
cp "$(command -v busybox)" "$root/bin/busybox"
for applet in $(busybox --list); do [ "$applet" = busybox ] || ln -s busybox "$root/bin/$applet"; done
printf '%s\n' root:x:0:0::/root:/bin/sh app:x:1000:1000::/home/app:/bin/sh >"$root/etc/passwd"
printf '%s\n' root:x:0: wheel:x:10:root audio:x:29: staff:x:50:app app:x:1000: >"$root/etc/group"

# Serves "hello" on port 80 until SIGTERM. SIGUSR1 makes it fail. It prints its arguments, then "ready".
install /dev/stdin "$root/bin/serve" <<'END'
#!/bin/sh
trap 'exit 0' TERM
trap 'exit 1' USR1
httpd -p "${LISTEN:-80}" -h /www || exit
for argument; do echo "<$argument>"; done
echo ready
sleep 3600 &
wait
END
# The program of the seeded comparison. It counts its starts, and serves the value of WHO.
install /dev/stdin "$root/bin/witness" <<'END'
#!/bin/sh
trap 'exit 0' TERM INT
trap 'exit 1' USR1
echo >>/tmp/starts
echo "$WHO" >/www/index.html
httpd -h /www || exit
echo "$WHO is ready"
sleep 3600 &
wait
END
musl-gcc -static -o "$root/bin/euid" "$(dirname "$0")/tools.c"
for tool in udp-echo docker-request docker-get; do cp "$root/bin/euid" "$root/bin/$tool"; done
chmod 4755 "$root/bin/euid"

image() { "$(dirname "$0")/../../scripts/oci-image.sh" "$root" "$out/$1.tar" "$1:1" "$2"; }
image box '{"Cmd":["serve"]}'
image preset '{"Entrypoint":["serve","entrypoint"],"Cmd":["command"],"User":"app","WorkingDir":"/www",
  "Env":["PATH=/bin","A=image","B=image"],"Labels":{"maker":"image"},"ExposedPorts":{"80/tcp":{}},"Volumes":{"/seed":{}}}'
image checked '{"Cmd":["serve"],"Healthcheck":{"Test":["CMD-SHELL","echo >>/out/checks; test -e /out/ready"],
  "Interval":1000000000,"Retries":2}}'
image hourly '{"Cmd":["serve"],"Healthcheck":{"Test":["CMD-SHELL","echo >>/out/checks"],"Interval":3600000000000}}'
