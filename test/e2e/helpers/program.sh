#!/usr/bin/env bash
# program.sh NAME: prints the path of another project's program. It is unpacked under .build/programs once, and never
# installed. Each program has its own directory, so none works only because another was fetched before.
set -euo pipefail
name=$1
directory=$(realpath -m "$(dirname "$0")/../../../.build/programs/$name")

from_conda() {
  command -v micromamba >/dev/null || { echo "error: $name comes from conda-forge; install micromamba" >&2 && exit 1; }
  micromamba create -q -y -p "$directory" -c conda-forge "$1"
}

from_debian() {
  local package
  mkdir "$directory"
  cd "$directory"
  apt-get -qq -o APT::Sandbox::User=root download "$@"
  for package in ./*.deb; do
    dpkg -x "$package" .
    rm "$package"
  done
}

# Debian's docker-compose 1.29, with its Python libraries.
compose1() {
  from_debian docker-compose python3-{attr,certifi,chardet,charset-normalizer,distro,distutils,docker,dockerpty} \
    python3-{docopt,dotenv,idna,jsonschema,packaging,pyrsistent,requests,six,texttable,urllib3,websocket,yaml}
  printf '#!/bin/sh\nPYTHONPATH=%s exec %s "$@"\n' "$PWD/usr/lib/python3/dist-packages:$PWD/usr/lib/python3.11" \
    "$PWD/usr/bin/docker-compose" | install /dev/stdin docker-compose
}

# Debian's Glances. Installing its package would start a server.
glances() {
  from_debian glances libdouble-conversion3 python3-{certifi,chardet,charset-normalizer,dateutil,defusedxml,distutils} \
    python3-{docker,idna,packaging,pkg-resources,psutil,requests,six,ujson,urllib3,websocket}
  printf '#!/bin/sh\nPYTHONPATH=%s LD_LIBRARY_PATH=%s exec /usr/bin/python3 -m glances "$@"\n' \
    "$PWD/usr/lib/python3/dist-packages:$PWD/usr/lib/python3.11" "$PWD/usr/lib/$(uname -m)-linux-gnu" |
    install /dev/stdin glances
}

case $name in
  actionlint | docker-compose | rclone) path=bin/$name fetch=(from_conda "$name") ;;
  # Debian 13's version.
  jq) path=bin/jq fetch=(from_conda jq=1.7.1) ;;
  ssh) path=bin/ssh fetch=(from_conda openssh) ;;
  traefik2) path=bin/traefik fetch=(from_conda traefik=2) ;;
  # The newest on conda-forge. The tests load it under the name of IngressProxy.defaultImage, a later patch release.
  traefik3) path=bin/traefik fetch=(from_conda traefik=3.7.1) ;;
  pebble | prometheus | sudo) path=usr/bin/$name fetch=(from_debian "$name") ;;
  docker) path=usr/bin/docker fetch=(from_debian docker.io) ;;
  sshd) path=usr/sbin/sshd fetch=(from_debian openssh-server) ;;
  glances) path=glances fetch=(glances) ;;
  compose1) path=docker-compose fetch=(compose1) ;;
  *) echo "error: $0 does not know the program '$name'" >&2 && exit 2 ;;
esac

# Scenarios that run at the same time ask for the same programs.
mkdir -p "${directory%/*}"
exec 9>"$directory.lock"
flock 9
# An interrupted fetch leaves a part. A conda environment cannot be moved into place, so a file marks a whole one.
if [ ! -e "$directory/complete" ]; then
  rm -rf "$directory"
  "${fetch[@]}" >&2
  touch "$directory/complete"
fi
echo "$directory/$path"
