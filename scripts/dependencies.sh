#!/usr/bin/env bash
# dependencies.sh PURPOSE...: installs what is missing for build, node, run, images, test, lint, biome, site,
# buildah, api, browser, package, crun, lima, cross, vm, vm-arm64 or bench.
# The purpose conda only checks for micromamba, which Debian does not package.
# Packages come from apt; the linters and Zensical go into environments under .build. Prints nothing when nothing is missing.
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
missing=() environments=()
# need COMMAND PACKAGE: the package is wanted only when nothing on PATH answers to the command.
need() { PATH="$PATH:/usr/sbin:/sbin" command -v "$1" >/dev/null 2>&1 || missing+=("$2"); }
need_file() { compgen -G "$1" >/dev/null || missing+=("$2"); }

install_biome() {
  local version=2.4.10
  [ "$("$root/.build/biome/bin/biome" --version 2>/dev/null)" != "Version: $version" ] || return 0
  if ! command -v micromamba >/dev/null; then
    echo "error: micromamba is not on PATH, and the JavaScript linter Biome comes from conda-forge; install micromamba:" \
      "https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html" >&2
    exit 1
  fi
  echo "Installing Biome $version"
  rm -rf "$root/.build/biome"
  micromamba create -q -y -p "$root/.build/biome" -c conda-forge "biome=$version" >/dev/null
}

for purpose in "$@"; do
  case $purpose in
    build)
      need_file '/usr/include/sqlite3.h' libsqlite3-dev
      need_file '/usr/include/zlib.h' zlib1g-dev
      need_file '/usr/lib/gcc/*/*/libstdc++.a' libstdc++-12-dev
      ;;
    node | run)
      need containerd containerd
      need runc runc
      need ip iproute2
      need nft nftables
      need conntrack conntrack
      need python3 python3
      need pigz pigz
      need zstd zstd
      need tini tini
      need_file '/usr/lib/*/libsqlite3.so.0' libsqlite3-0
      [ "$purpose" = run ] || continue
      need wireguard-go wireguard-go
      need iptables iptables
      need busybox busybox-static
      need curl curl
      ;;
    test)
      need docker-registry docker-registry
      need htpasswd apache2-utils
      need node nodejs
      need protoc protobuf-compiler
      need_file '/usr/include/google/protobuf/timestamp.proto' libprotobuf-dev
      need jq jq
      need git git
      need openssl openssl
      need ping iputils-ping
      need mmdebstrap mmdebstrap
      need dig bind9-dnsutils
      need dnsmasq dnsmasq-base
      need tcpdump tcpdump
      need restic restic
      need rsync rsync
      need lego lego
      need keepalived keepalived
      need ssh openssh-client
      need_file '/usr/lib/*/libwrap.so.0' libwrap0
      need musl-gcc musl-tools
      need bindfs bindfs
      need mkfs.xfs xfsprogs
      need mkfs.btrfs btrfs-progs
      # For the dockerd that the takeover's scenario unpacks.
      need_file '/usr/lib/*/libdevmapper.so.1.02.1' libdevmapper1.02.1
      need_file /lib/systemd/systemd-journald systemd
      need_file /usr/share/zoneinfo/UTC tzdata
      need buildah buildah
      # The scenario old-containers runs 0.1.0, which needs them.
      [ -x /opt/cni/bin/bridge ] || [ -x /usr/lib/cni/bridge ] || missing+=(containernetworking-plugins)
      need python3 python3
      ;;
    lint)
      need shellcheck shellcheck
      need readelf binutils
      need_file '/usr/lib/python3*/ensurepip/__init__.py' python3-venv
      need_file /usr/lib/python3/dist-packages/yaml/__init__.py python3-yaml
      need_file /usr/lib/python3/dist-packages/jsonschema/__init__.py python3-jsonschema
      environments+=(lint)
      ;;
    biome) install_biome ;;
    site)
      need_file '/usr/lib/python3*/ensurepip/__init__.py' python3-venv
      environments+=(site)
      ;;
    images)
      need mmdebstrap mmdebstrap
      ;;
    buildah)
      need buildah buildah
      ;;
    package)
      need lintian lintian
      ;;
    api)
      need protoc protobuf-compiler
      need_file /usr/lib/python3/dist-packages/grpc/__init__.py python3-grpcio
      need_file /usr/lib/python3/dist-packages/google/protobuf/message.py python3-protobuf
      ;;
    browser)
      need chromium chromium
      need chromedriver chromium-driver
      need curl curl
      need jq jq
      ;;
    conda)
      if ! command -v micromamba >/dev/null; then
        echo "error: micromamba is not on PATH; the parts e2e, compose, package, upgrade and vm of 'make test-all'" \
          "and the parts e2e, year and systems of 'make soak' use it" \
          "to get Traefik, Docker Compose and actionlint from conda-forge; install it, or leave those parts out" \
          "with PARTS; see https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html" >&2
        exit 1
      fi
      ;;
    crun)
      need crun crun
      ;;
    lima)
      need_file /usr/bin/python3 python3
      need_file /usr/lib/python3/dist-packages/yaml/__init__.py python3-yaml
      need_file /usr/lib/python3/dist-packages/jsonschema/__init__.py python3-jsonschema
      need sudo sudo
      need ping iputils-ping
      need ps procps
      ;;
    vm)
      need qemu-system-x86_64 qemu-system-x86
      need mmdebstrap mmdebstrap
      need dpkg-scanpackages dpkg-dev
      need mke2fs e2fsprogs
      need ssh openssh-client
      need docker-registry docker-registry
      need jq jq
      ;;
    cross)
      need mmdebstrap mmdebstrap
      need qemu-aarch64-static qemu-user-static
      ;;
    vm-arm64) need qemu-system-aarch64 qemu-system-arm ;;
    bench)
      need ab apache2-utils
      need dnsperf dnsperf
      need dnsmasq dnsmasq-base
      need h2load nghttp2-client
      need docker-registry docker-registry
      need skopeo skopeo
      need_file /usr/lib/python3/dist-packages/grpc/__init__.py python3-grpcio
      need iperf3 iperf3
      need wg wireguard-tools
      need valgrind valgrind
      need jq jq
      need git git
      need openssl openssl
      ;;
    *)
      echo "dependencies.sh: unknown purpose '$purpose'" >&2
      exit 2
      ;;
  esac
done

if [ ${#missing[@]} -gt 0 ]; then
  if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
    echo "error: missing packages: ${missing[*]}; install them, or run this as root on a system with apt" >&2
    exit 1
  fi
  echo "Installing ${missing[*]}"
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
fi

# A virtual environment works only at the path where it was made, so the stamp includes that path.
stamp() { echo "$venv" && cat "$requirements"; }
for name in "${environments[@]}"; do
  venv=$root/.build/$name-venv requirements=$root/scripts/$name-requirements.txt
  ! stamp | cmp -s - "$venv/stamp" || continue
  echo "Installing scripts/$name-requirements.txt"
  /usr/bin/python3 -m venv --clear "$venv"
  "$venv/bin/pip" install --quiet --disable-pip-version-check --requirement "$requirements"
  stamp >"$venv/stamp"
done
