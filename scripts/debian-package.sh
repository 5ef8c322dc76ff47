#!/usr/bin/env bash
# debian-package.sh PACKAGE SUITE: unpacks a package of another Debian release under .build, once, and prints its
# directory. It comes from this machine's mirror. Nothing is installed, and the machine's package lists do not change.
set -euo pipefail
package=$1 suite=$2
target=$(realpath -m "$(dirname "$0")/../.build/debian/$suite/$package")

# Scenarios that run at the same time ask for the same packages.
mkdir -p "${target%/*}"
exec 9>"$target.lock"
flock 9

if [ ! -d "$target" ]; then
  work=$(mktemp -d "$target.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  mkdir -p lists/partial cache/archives/partial
  # shellcheck disable=SC2016 # a format of apt
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' | grep '/debian/\?$' | sed -n 1p)
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" >sources.list
  apt=(apt-get -qq -o "Dir::Etc::sourcelist=$work/sources.list" -o Dir::Etc::sourceparts=-
    -o "Dir::State::lists=$work/lists" -o "Dir::Cache=$work/cache" -o APT::Sandbox::User=root)
  "${apt[@]}" update >&2
  "${apt[@]}" download "$package/$suite" >&2
  dpkg -x ./*.deb root
  mv -T root "$target"
fi
echo "$target"
