# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# A project on a home node does no harm through a second node that it would not do under Docker.
use fleet probes outside
fleet_up h1 h2 laptop
API=h1
scanned=(h1 h2)
outside_up h1 h2
require "a cluster begins" starts h1 cluster init --node-id h1
require "a second node joins" joins h2
require "both have the image" eventually 20 load_image h1 h2
api context export "$MACHINE/context" >/dev/null 2>&1
laptop() { on laptop env "HOME=$MACHINE/laptop" "$WARREN" "$@"; }
require "a laptop has a context" laptop context import home "$MACHINE/context"
laptop context use home >/dev/null

mkdir "$MACHINE/app"
file=$MACHINE/app/compose.yaml
cat >"$file" <<'END'
services:
  web: {image: "web:demo", ports: ["8001:80"], stop_grace_period: 0s}
  db:
    image: web:demo
    user: "70"
    expose: [80]
    stop_grace_period: 0s
    logging: {driver: none}
    command: sh -c 'echo secret; exec httpd -f -p 80 -h /www'
    volumes: [data:/data]
    pre_start:
      - {command: busybox chown 70 /data, user: root}
      - {command: busybox touch /data/made}
  seed: {image: "web:demo", command: "sh -c 'echo ran >>/data/seed'", volumes: [data:/data], deploy: {replicas: 1}}
volumes: {data: {}}
END
compose() { api compose -f "$file" "$@"; }
in_db() { compose exec -T db sh -c "$1" </dev/null; }

check "up says where the port answers" says 'public clients on h1,' compose up -d
check "and nothing of Swarm" lacks Swarm echo "$last_output"
check "the outside is served only there" eventually 20 is_public_on 8001 h1
check "a step has its service's user" equal "$(in_db 'busybox stat -c %u /data/made')" 70
check "a log that is turned off has nothing" lacks secret compose logs db
compose exec -T db sh -c 'busybox seq 200000 | cat; : >/data/ended' </dev/null 2>/dev/null | head -1 >/dev/null || true
check "a command outlives its client" eventually 20 in_db 'test -e /data/ended'

echo "  -- another machine"
remotely() { laptop compose -f "$file" "$@"; }
for verb in 'up -d' down 'exec db true'; do
  # shellcheck disable=SC2086 # words
  check "it cannot $verb by the directory's name" refuses 1 'was deployed from h1' remotely $verb
done
sed -i 's/ports: /environment: {A: b}, &/' "$file"
check "it scales when it names the project" remotely -p app scale web=2
check "which deploys nothing else" equal "$(revision_of h1 app_web)" 1
check "and is remembered" remotely up -d --no-monitor --no-deps web
check "the port keeps its node" eventually 20 is_public_on 8001 h1
on laptop env "HOME=$MACHINE/laptop" timeout 60 "$WARREN" service forward app_db 8002:80 >"$log/forward.out" 2>&1 &
disown
check "it reaches a port that is not published" eventually 20 on laptop curl -fsS --noproxy '*' http://127.0.0.1:8002/
check "which the audit log has" says 'forward 80' api audit

echo "  -- scripts"
cat >"$MACHINE/app/import.yaml" <<'END'
services:
  import: {image: "web:demo", command: "sh -c 'echo ran >>/data/import; exit 3'", volumes: [data:/data]}
END
compose -f "$MACHINE/app/import.yaml" up -d import >/dev/null 2>&1 || true
check "one that fails is reported" eventually 20 status_holds 'any(.conditions[]; .kind == "task-failed")'
check "each has run once" equal "$(in_db 'cat /data/seed /data/import' | xargs)" 'ran ran'
