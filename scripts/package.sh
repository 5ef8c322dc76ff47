#!/usr/bin/env bash
# package.sh BINARY DIRECTORY: builds the Debian package, the tarball for /usr/local and their checksums.
set -euo pipefail
binary=$(realpath "$1") out=$(realpath -m "$2")
cd "$(dirname "$0")/.."
case $(LC_ALL=C readelf --file-header "$binary") in
  *AArch64*) architecture=arm64 ;;
  *) architecture=$(dpkg --print-architecture) ;;
esac
# The completions and the manual page come from running the program. cross-build.sh makes that possible.
export RUNNABLE=$binary
[ "$architecture" = "$(dpkg --print-architecture)" ] || RUNNABLE=${binary%/*}/emulated
version=$("$RUNNABLE" --version | cut -d' ' -f2)
# The newest version of glibc that the program refers to.
libc=$(readelf --version-info "$binary" | grep -oP 'GLIBC_\K[0-9.]+' | sort -V | tail -n 1)
maintainer=${MAINTAINER:-$(git log -1 --format='%an <%ae>')}
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
export SOURCE_DATE_EPOCH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
umask 022
mkdir -p "$out"
deb=warren_${version}_$architecture.deb tarball=warren_${version}_linux_$architecture.tar.gz

root=$work/deb
scripts/stage.sh "$binary" /usr "$root" /lib/systemd/system
gzip -9n "$root/usr/share/man/man1/warren.1"
install -D -m 0644 packaging/debian/copyright "$root/usr/share/doc/warren/copyright"
install -D -m 0644 packaging/debian/lintian-overrides "$root/usr/share/lintian/overrides/warren"
gzip -9n <CHANGELOG.md >"$root/usr/share/doc/warren/NEWS.gz"
printf 'warren (%s) stable; urgency=medium\n\n  * See NEWS.gz.\n\n -- %s  %s\n' "$version" "$maintainer" "$(date -Ru -d "@$SOURCE_DATE_EPOCH")" |
  gzip -9n >"$root/usr/share/doc/warren/changelog.gz"
size=$(du -sk "$root" | cut -f1)
(cd "$root" && find lib usr -type f -print0 | sort -z | xargs -0 md5sum) | install -D -m 0644 /dev/stdin "$root/DEBIAN/md5sums"
install -m 0755 packaging/debian/{postinst,prerm,postrm} "$root/DEBIAN"
sed "s|@VERSION@|$version|; s|@ARCHITECTURE@|$architecture|; s|@MAINTAINER@|$maintainer|; s|@SIZE@|$size|
  s|libc6 (>= [0-9.]*)|libc6 (>= $libc)|" packaging/debian/control >"$root/DEBIAN/control"
dpkg-deb --root-owner-group -Zgzip --build "$root" "$out/$deb" >/dev/null

root=$work/tar
scripts/stage.sh "$binary" /usr/local "$root" /usr/local/lib/systemd/system
install -D -m 0644 LICENSE "$root/usr/local/share/doc/warren/LICENSE"
# Without directories, whose owners and modes on the machine must stay as they are.
(cd "$root/usr/local" && find bin lib share -type f | sort | tar --owner=0 --group=0 --mtime="@$SOURCE_DATE_EPOCH" -czf "$out/$tarball" -T -)

cd "$out"
sha256sum "$deb" "$tarball" | tee "warren_${version}_$architecture.sha256"
