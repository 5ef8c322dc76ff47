# shellcheck shell=bash
# suite: test-all
# PostgreSQL with a named volume, through the faults of durability.sh.
use fleet probes durability

sql() { api service exec --timeout 10s db -- psql -U postgres -qAtc "$1"; }
create_database() {
  api image load "$(debian_image postgres)" --node h2 --node h3 --timeout 5m && printf s3cret | api secret create password - &&
    api service create db --image postgres:debian --mount data:/var/lib/postgresql/data --secret-env POSTGRES_PASSWORD=password \
      --readiness tcp://:5432 --readiness-start-period 60s --readiness-start-interval 500ms --update-monitor 1s &&
    eventually 20 sql 'create table records (number int)' </dev/null
}
write_record() { sql "insert into records values ($1)"; }
read_records() { sql 'select number from records'; }

run_durability
