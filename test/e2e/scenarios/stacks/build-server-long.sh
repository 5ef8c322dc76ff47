# shellcheck shell=bash disable=SC2154
# suite: test-all
# After build-server: a base that a sibling builds, what cannot be built, and a store that levels off.
# shellcheck source=/dev/null
source "$E2E/scenarios/stacks/build-server.sh"

echo "  -- a base that a sibling builds"
cat >>"$PROJECT/compose.yaml" <<'END'
  a-tool:
    build: {dockerfile_inline: "FROM own-proxy:${TAG}\nCMD exec sleep 600"}
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 0s}}
END
check "is built first" compose build
check "and used" says three compose run --rm a-tool cat /www/built

echo "  -- what cannot be built"
# builds LINE...: `docker buildx build` of that Dockerfile.
builds() { printf '%s\n' "$@" >"$MACHINE/Dockerfile" && cli docker buildx build --load -t tried -f "$MACHINE/Dockerfile" .; }
hub_publish private/base:1 private
check "a refused base names the login" refuses_matching 1 "$builder login .* docker.io" builds 'FROM private/base:1'
check "a heredoc names its line" refuses 1 'Dockerfile:2 has a heredoc' builds 'FROM caddy:2' 'RUN <<END' true END

echo "  -- the disk levels off"
held() { du -sm "$MACHINE/disk/containers" | cut -f1; }
# rebuild COUNT: each build has a new layer of 4 MiB in both stages.
rebuild() {
  for _ in $(seq "$1"); do head -c 4M /dev/urandom >"$PROJECT/weight" && compose build -q proxy || return 1; done
}
check "after two builds" rebuild 2
level=$(held)
check "and ${BUILDS:=20} more" rebuild "$BUILDS"
check "the builder's store has not grown" test "$(held)" -le $((level + 1))
