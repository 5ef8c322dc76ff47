#!/usr/bin/env bash
# swift, with the same environment whichever shell or make target calls it. For each environment that SwiftPM has not
# seen, it compiles the manifests of all packages again, which takes half a minute.
set -euo pipefail

# Warnings are errors in debug builds (Package.swift). A later compiler may have new warnings, which must not stop a
# build. The crash reporter can hang on a closed pipe.
environment=(SWIFT_BACKTRACE=enable=no)
# SwiftPM passes a package's traits in the order of a Set, and recompiles the package whenever that order changes.
environment+=(SWIFT_DETERMINISTIC_HASHING=1)
if [[ $(swiftc -version 2>&1) == *'Swift version 6.3'* ]]; then environment+=(WARREN_STRICT="${WARREN_STRICT:-1}"); fi

# What SwiftPM needs to find its tools and to fetch packages.
for name in $(compgen -e); do
  case $name in
    PATH | HOME | TERM | TMPDIR | CC | CXX | LD_LIBRARY_PATH | PKG_CONFIG_* | XDG_CACHE_HOME | XDG_CONFIG_HOME | \
      SWIFT_EXEC | SWIFTLY_* | SWIFTPM_* | GIT_* | SSH_AUTH_SOCK | SSL_CERT_* | *_proxy | *_PROXY)
      environment+=("$name=${!name}")
      ;;
  esac
done
exec env -i "${environment[@]}" swift "$@"
