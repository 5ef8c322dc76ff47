# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Runs the blocks of docs/reference/api.md.
use fleet probes
API=h1
fleet_up h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "with an image" load_image h1
check "and a service" api service create web --image web:demo
mkdir "$FLEET/script"
ln -s "$E2E/../.." "$FLEET/script/warren"
# blocks LANGUAGE
blocks() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{//!p}" "$E2E/../../docs/reference/api.md"; }
in_script() { on h1 env -i -C "$FLEET/script" "PATH=$(dirname "$WARREN"):/usr/bin" "$@"; }
check "the page's commands" in_script sh -ec "$(blocks sh)"
check "and its program list the service" equal "$(in_script python3 -c "$(blocks python)")" 'web running'
