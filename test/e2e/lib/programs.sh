# shellcheck shell=bash
# Everything that the tests download or build from downloads. Each function fetches on first use, keeps the result
# under .build or .build-release-COMMIT, and prints its path. The linter rejects a download in any other library.

# with_mirrors COMMAND...: runs it in the network in which run.sh was started. The caller may be in a test network,
# which has no route to a package mirror.
with_mirrors() {
  if [[ -z ${MIRROR_NETWORK:-} || $MIRROR_NETWORK -ef /proc/self/ns/net ]]; then
    "$@"
  else
    nsenter "--net=$MIRROR_NETWORK" "$@"
  fi
}

# program NAME: one of those in helpers/program.sh.
program() { with_mirrors "$E2E/helpers/program.sh" "$1"; }
can_get_traefik() { [ -e "$E2E/../../.build/programs/traefik3/complete" ] || command -v micromamba >/dev/null; }

# debian_package PACKAGE SUITE: the unpacked package of that Debian release.
debian_package() { with_mirrors "$E2E/../../scripts/debian-package.sh" "$@"; }

# download_packages DIRECTORY PACKAGE...: puts the .deb files of this machine's release there, and prints nothing.
download_packages() { with_mirrors env -C "$1" apt-get -qq -o APT::Sandbox::User=root download "${@:2}"; }

# released_binary VERSION: its first use compiles that release.
released_binary() { with_mirrors "$E2E/../compatibility/released-binary.sh" "$1"; }
# previous_binary: that of the newest recorded release. Only scenarios of the suite soak may use an older one.
previous_binary() { released_binary "$(basename -a "$E2E"/../compatibility/releases/* | sort -V | tail -n 1)"; }

# debian_image KIND: that image of scripts/debian-image.sh.
debian_image() {
  local script=$E2E/../../scripts/debian-image.sh file
  file=$(realpath -m "$E2E/../../.build/images/$1.tar")
  mkdir -p "${file%/*}"
  # shellcheck disable=SC2016 # for the inner shell
  with_mirrors flock "$file.lock" sh -c '[ "$2" -nt "$0" ] || "$0" "$1" "$2" >&2' "$script" "$1" "$file" && echo "$file"
}

traefik_name() {
  sed -n 's/.*defaultImage = "\(.*\)"/\1/p' "$E2E/../../Sources/Model/ClusterModel/Ingress/IngressProxy.swift"
}
# traefik_image: the image of the ingress, under its default name.
traefik_image() { pack_traefik traefik3 "$(traefik_name)" '["/traefik"]'; }

# pack_traefik traefik2|traefik3 IMAGE-NAME ENTRYPOINT: the entry point is a JSON array.
pack_traefik() (
  traefik=$(program "$1") || exit
  image=$(realpath -m "$E2E/../../.build/programs/${2/:/-}.tar")
  exec 9>"${traefik%/*}.lock"
  flock 9
  if [ ! -f "$image" ]; then
    # conda-forge's builds name the dynamic loader, although they link no library.
    ldd /bin/sh | grep -o '/[^ ]*' | xargs cp --parents -t "${traefik%/*}" &&
      "$E2E/../../scripts/oci-image.sh" "${traefik%/*}" "$image.new" "$2" "{\"Entrypoint\":$3}" >&2 &&
      mv "$image.new" "$image" || exit
  fi
  echo "$image"
)
