#!/usr/bin/env bash
# cross-build.sh ARGUMENT...: "swift build" of the program for arm64 on an amd64 machine, as root. It leaves
# bin/arm64/warren, and beside it "emulated", which runs that program on this machine.
#
# Swift's own toolchain for amd64 has no libraries for arm64, while Debian unstable builds one version for both. Those
# libraries need glibc 2.38, so the program is linked against Debian 13.
set -euo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" = 0 ] || { echo "error: the toolchain for arm64 runs in a chroot; run this as root" >&2 && exit 1; }
scripts/dependencies.sh cross
toolchain=$PWD/.build-arm64/toolchain scratch=$PWD/.build-arm64/build
sysroot=$toolchain/sysroot

# shellcheck disable=SC2016 # a format of apt
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
# mmdebstrap does not read the host's settings of apt, and a mirror that is a snapshot needs these two.
mapfile -t apt_options < <(apt-config dump --format='--aptopt=%f "%v";%n' Acquire::Check-{Valid-Until,Date})
bootstrap() { unshare --mount mmdebstrap --quiet "${apt_options[@]}" "$@" "${mirror:-http://deb.debian.org/debian}"; }

if [ ! -e "$toolchain/complete" ]; then
  echo "Installing the toolchain for arm64 in $toolchain"
  rm -rf --one-file-system "$toolchain"
  mkdir -p "$toolchain"
  # shellcheck disable=SC2016 # for the shell of mmdebstrap
  bootstrap --variant=apt --architectures=amd64,arm64 --include=swiftlang,git,g++ \
    --customize-hook='cd "$1" && APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get download swiftlang:arm64' sid "$toolchain"
  bootstrap --variant=extract --architectures=arm64 \
    --include=libc6-dev,libstdc++-14-dev,libgcc-14-dev,zlib1g-dev,libsqlite3-dev trixie "$sysroot"
  [ -e "$sysroot/lib" ] || ln -s usr/lib "$sysroot/lib"
  dpkg-deb --fsys-tarfile "$toolchain"/swiftlang_*_arm64.deb |
    tar -x -C "$sysroot/usr/lib" --strip-components 5 ./usr/libexec/swift/lib/{swift_static,clang}
  rm "$toolchain"/swiftlang_*_arm64.deb
  touch "$toolchain/complete"
fi

cat >"$toolchain/arm64.json" <<'JSON'
{
  "version": 1, "target": "aarch64-unknown-linux-gnu", "sdk": "/sysroot", "toolchain-bin-dir": "/usr/libexec/swift/bin",
  "extra-cc-flags": ["-fPIC"], "extra-cpp-flags": ["-fPIC"],
  "extra-swiftc-flags": ["-sdk", "/sysroot", "-resource-dir", "/sysroot/usr/lib/swift_static", "-use-ld=lld"]
}
JSON
# This machine's Swift fetches the dependencies, because it has the settings of git and of any proxy.
scripts/swift.sh package --scratch-path "$scratch" resolve
mkdir -p "$toolchain$PWD"
# shellcheck disable=SC2016 # for the inner shell
unshare --mount sh -ec 'for path in /proc /dev "$PWD"; do mount --bind "$path" "$0$path"; done; exec chroot "$0" "$@"' \
  "$toolchain" env -i -C "$PWD" HOME=/root PATH=/usr/bin \
  swift build "$@" --product warren --scratch-path "$scratch" --destination /arm64.json \
  --disable-automatic-resolution --skip-update

install -D "$scratch/aarch64-unknown-linux-gnu/release/warren" bin/arm64/warren
install /dev/stdin bin/arm64/emulated <<END
#!/bin/sh
exec qemu-aarch64-static -cpu cortex-a76 -L ${sysroot@Q} ${PWD@Q}/bin/arm64/warren "\$@"
END
