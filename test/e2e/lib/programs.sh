# shellcheck shell=bash
# Other projects' programs for the tests. They are unpacked under .build/programs once, and never installed.

# program traefik2|traefik3|actionlint|docker-compose|compose1|prometheus|pebble|docker|rclone|ssh|sshd|sudo: prints its path.
program() (
  set -e
  root=$(realpath -m "$E2E/../../.build/programs")
  mkdir -p "$root" && cd "$root"
  # Scenarios that run at the same time ask for the same programs.
  exec 9>"$1.lock"
  flock 9
  case $1 in
    traefik* | actionlint | docker-compose | rclone | ssh)
      path=$root/$1/bin/${1%[23]} package=${1/traefik/traefik=}
      [ "$1" != ssh ] || package=openssh
      # The newest on conda-forge. The tests load it under the name of IngressProxy.defaultImage, a later patch release.
      [ "$1" != traefik3 ] || package=traefik=3.7.1
      [ -x "$path" ] || command -v micromamba >/dev/null || { echo "error: $1 comes from conda-forge; install micromamba" >&2 && exit 1; }
      [ -x "$path" ] || micromamba create -q -y -p "$root/$1" -c conda-forge "$package" >&2
      ;;
    compose1)
      # Debian's docker-compose 1.29, with its Python libraries.
      path=$root/compose1/docker-compose
      if [ ! -x "$path" ]; then
        mkdir -p compose1 && cd compose1
        apt-get -qq download docker-compose python3-{attr,certifi,chardet,charset-normalizer,distro,distutils,docker} \
          python3-{dockerpty,docopt,dotenv,idna,jsonschema,packaging,pyrsistent,requests,six,texttable,urllib3} \
          python3-{websocket,yaml} 2>/dev/null
        for package in ./*.deb; do dpkg -x "$package" . && rm "$package"; done
        printf '#!/bin/sh\nPYTHONPATH=%s exec %s "$@"\n' "$PWD/usr/lib/python3/dist-packages:$PWD/usr/lib/python3.11" \
          "$PWD/usr/bin/docker-compose" | install /dev/stdin "$path"
      fi
      ;;
    *)
      path=$root/usr/bin/$1 package=$1
      [ "$1" != docker ] || package=docker.io
      [ "$1" != sshd ] || path=$root/usr/sbin/sshd package=openssh-server
      [ -x "$path" ] || { apt-get -qq download "$package" 2>/dev/null && dpkg -x "$package"_*.deb . && rm "$package"_*.deb; }
      ;;
  esac
  echo "$path"
)

can_get_traefik() { [ -x "$E2E/../../.build/programs/traefik3/bin/traefik" ] || command -v micromamba >/dev/null; }

traefik_name() {
  sed -n 's/.*defaultImage = "\(.*\)"/\1/p' "$E2E/../../Sources/Model/ClusterModel/Ingress/IngressProxy.swift"
}

# Prints the path of the image, which is built once.
traefik_image() (
  set -e
  name=$(traefik_name)
  traefik=$(program traefik3)
  image=$(realpath -m "$E2E/../../.build/programs/${name/:/-}.tar")
  exec 9>"$image.lock"
  flock 9
  if [ ! -f "$image" ]; then
    # conda-forge's builds name the dynamic loader, although they link no library.
    ldd /bin/sh | grep -o '/[^ ]*' | xargs cp --parents -t "${traefik%/*}"
    "$E2E/../../scripts/oci-image.sh" "${traefik%/*}" "$image.new" "$name" '{"Entrypoint":["/traefik"]}' >&2
    mv "$image.new" "$image"
  fi
  echo "$image"
)

# debian_image KIND: prints the path of that image of scripts/debian-image.sh, which is built once.
debian_image() {
  local script=$E2E/../../scripts/debian-image.sh file
  file=$(realpath -m "$E2E/../../.build/images/$1.tar")
  mkdir -p "${file%/*}"
  # shellcheck disable=SC2016 # for the inner shell
  flock "$file.lock" sh -c '[ "$2" -nt "$0" ] || "$0" "$1" "$2" >&2' "$script" "$1" "$file" && echo "$file"
}
