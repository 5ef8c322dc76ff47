#!/usr/bin/env bash
# Regenerates the committed Swift code of api/proto. `make proto` runs it; CI fails when its output differs from what is committed.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/debug-build.sh --product protoc-gen-swift
scripts/debug-build.sh --product protoc-gen-grpc-swift-2
bin=$(scripts/swift.sh build --show-bin-path)

# generate OUT SERVER(true|false) PROTO...
generate() {
  local final=$1 server=$2 out
  shift 2
  out=$(mktemp -d)
  protoc --plugin=protoc-gen-swift="$bin/protoc-gen-swift" --plugin=protoc-gen-grpc-swift-2="$bin/protoc-gen-grpc-swift-2" -I api/proto \
    --swift_out="$out" --swift_opt=Visibility=Package,UseAccessLevelOnImports=true,FileNaming=PathToUnderscores \
    --grpc-swift-2_out="$out" \
    --grpc-swift-2_opt="Visibility=Package,UseAccessLevelOnImports=true,FileNaming=PathToUnderscores,Client=true,Server=$server" \
    "$@"
  find "$out" -name '*.grpc.swift' -exec grep -q 'This file contained no services' {} \; -delete
  # Left alone where nothing changed: what is newer than a build is built again.
  if diff -r "$final" "$out" >/dev/null 2>&1; then
    rm -rf "$out"
    return
  fi
  rm -rf "$final"
  mv "$out" "$final"
  chmod 755 "$final"
}

mapfile -t warren < <(cd api/proto && grep -l '^package warren.v1;' -- *.proto)
generate Sources/API/WarrenProto/Generated true "${warren[@]}"
mapfile -t containerd < <(cd api/proto && find containerd -name '*.proto' | sort)
generate Sources/Worker/Containerd/Generated false "${containerd[@]}"
generate Sources/Raft/RaftTransport/Generated false raft_transport.proto
