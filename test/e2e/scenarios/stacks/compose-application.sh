# shellcheck shell=bash
# suite: test-all
# One Compose file on one machine with default settings: PostgreSQL with a slow init script and a check of its own name,
# an init container, a web application on 8080 and Prometheus on 9090.
use comparison-host
machine_boot
start_surroundings
require "a cluster begins" warren_start
for kind in postgres app prometheus; do require "the image $kind is loaded" warren_load "$(debian_image $kind)"; done
cp -r "$COMPARISON/application" "$MACHINE/site"
chmod -R a+rX "$MACHINE/site"

# deploy SECONDS [VARIABLE=VALUE]: the limit is not --timeout, which changes what a deploy waits for.
deploy() { on_host env -C "$MACHINE/site" "${@:2}" timeout "$1" "$WARREN" stack deploy; }
get() { on_host curl -fsS -m 10 "http://machine:$1"; }
each_ran_once() { equal "$(get 8080/cgi-bin/metrics | xargs)" "import_runs 1 init_runs 1"; }
scraped() { equal "$(get '9090/api/v1/query?query=import_runs' | jq -r '.data.result[].value[1]')" 1; }

echo "  -- without a password"
check "the deploy fails within 30 s, with the database's message" \
  refuses 1 'a new database needs POSTGRES_PASSWORD' deploy 30 DB_PASSWORD=

echo "  -- with the password"
check "the deploy succeeds" deploy 300
check "8080 shows that the import has finished and the init container has run" each_ran_once
check "Prometheus on 9090 has scraped the web application" eventually 60 scraped
check "a second deploy succeeds" deploy 60
check "the init container has still run only once" each_ran_once

echo "  -- with a wrong password"
check "the deploy fails within 30 s, with the database's message" \
  refuses 1 'password authentication failed for user "postgres"' deploy 30 CLIENT_PASSWORD=wrong
check "the right password repairs it" deploy 120
check "and the data is still there" says 'import_runs 1' get 8080/cgi-bin/metrics

echo "  -- deletion"
check "the stack is deleted" warren stack delete site --volumes
check "Warren serves its metrics on 9090 again" eventually 30 says warren_ on_host curl -fsS 127.0.0.1:9090/metrics
