# shellcheck shell=bash disable=SC2016,SC2119,SC2120,SC2154
# suite: test-all
# Three stacks follow a remote through good and bad pushes, outages, kills and their owner's hand.
use git-remote
machine_boot
start_surroundings
for file in /usr/bin/{docker,podman}; do [ ! -e "$file" ] || on_host mount --bind /dev/null "$file"; done
require "a git server runs" git_remote_start
require "Warren starts" warren_start
daemon receiver python3 "$E2E/helpers/alert-receiver.py" 8000 "$MACHINE/alerts"
require "it sends alerts" eventually 30 cli alert add hook http://127.0.0.1:8000/hook --after 0s
alerted() { eventually 60 grep -F -- "$1" "$MACHINE/alerts"; }
follow() { cli stack follow /srv/apps "$@"; }
by_hand() { on_host env -C "/srv/apps/$1" "$WARREN" stack deploy --build "${@:2}"; }
# release TAG MIGRATION: the database serves its data, and notes each start in it.
release() {
  on_host "SCRIPT=$2; echo $1 >>/data/starts; exec httpd -f -h /data" 'CONFIG=.Cmd = ["sh", "-c", env.SCRIPT]' \
    "$E2E/helpers/push-image.sh" "$MACHINE/web.tar" db "$1"
}
tasks() { cli service ps "$1" -q; }

quick='stop_grace_period: 0s
    deploy: {update_config: {monitor: 0s}}'
write db/compose.yaml "services:
  db:
    image: 127.0.0.1:5000/db:1
    volumes: [./data:/data]
    ports: ['8001:80']
    healthcheck: {test: wget -qO- 127.0.0.1/rows, interval: 1s, retries: 5}
    restart: 'no'
    stop_grace_period: 0s"
write proxy/compose.yaml "services:
  proxy:
    image: 127.0.0.1:5000/db:1
    command: [sh, -c, 'mkdir /s; cat /a /b /d/* >/s/conf; echo \${TOKEN} >/s/token; ! grep bad /s/conf && exec httpd -f -h /s']
    volumes: [./a.conf:/a:ro, ./b.conf:/b, ./conf.d:/d]
    ports: ['8002:80']
    stop_grace_period: 0s
    restart: 'no'"
for file in a.conf b.conf conf.d/c.conf; do write "proxy/$file" 1; done
write site/compose.yaml "services:
  site:
    build: {context: src, network: host}
    ports: ['8003:80']
    $quick"
write site/src/Dockerfile 'FROM 127.0.0.1:5000/db:1
COPY page /page/
CMD ["httpd", "-f", "-h", "/page"]'
write site/src/page one
write .gitignore $'data\n.env'
release 1 'echo precious >/data/rows'
push "Add three stacks"
on_host git clone --quiet git://outside.test/apps.git /srv/apps
on_host sh -c 'echo TOKEN=first >/srv/apps/proxy/.env'
for stack in db proxy site; do require "$stack is deployed by hand" by_hand $stack; done

echo "  -- good changes"
others=$(tasks proxy_proxy && tasks site_site)
release 2 :
edit db/compose.yaml s/db:1/db:2/
push "Raise the tag"
check "a raised tag is rehearsed" says 'In the rehearsal' follow --rehearse
check "and runs on the data" serves 8001 starts '1 2'
check "which has a copy" says copied cli stack history db
check "the other stacks are untouched" equal "$(tasks proxy_proxy && tasks site_site)" "$others"
for file in a.conf b.conf conf.d/c.conf; do write "proxy/$file" 2; done
write site/src/page two
echo 'RUN echo built >/page/note' >>"$AUTHOR/site/src/Dockerfile"
push "Change the configuration and the Dockerfile"
check "one pass takes two stacks" follow
check "each kind of mount has the new file" serves 8002 conf '2 2 2'
check "and the site is built" serves 8003 note built
check "the history has the commit" says "$(pushed)" cli stack history proxy
write README.md text
push "Describe it"
check "another file deploys nothing" lacks Deploying follow
check "all is healthy" conditions_are ''

echo "  -- bad changes"
echo 'oops: [' >>"$AUTHOR/proxy/compose.yaml"
write site/src/page three
push "Break the proxy's file"
check "a broken file fails the pass" refuses 1 'does not run in proxy;' follow
check "and stops no other stack" serves 8003 page three
check "the proxy still serves" serves 8002 conf '2 2 2'
check "the alert has the commit and its subject" alerted "commit $(pushed) (Break the proxy's file) has failed"
write README.md more
push "Describe more"
check "it is not tried again" lacks Deploying follow
edit proxy/compose.yaml '/oops/d'
write proxy/conf.d/c.conf bad
push "Configure it badly"
check "a rehearsal fails" refuses 1 'in the rehearsal' follow --rehearse
check "and leaves the container" serves 8002 conf '2 2 2'
check "and its file" equal "$(on_host cat /srv/apps/proxy/conf.d/c.conf)" 2
write proxy/conf.d/c.conf 2
write proxy/b.conf bad
push "Configure it badly again"
check "without one, the deploy fails" refuses 1 'does not run in proxy' follow
write proxy/b.conf 2
push "Return to the files that ran"
check "a return to the last good files is deployed" follow
check "and serves" serves 8002 conf '2 2 2'
release 3 'busybox rm /data/rows; exit 3'
edit db/compose.yaml s/db:2/db:3/
push "Migrate badly"
check "a bad migration fails" refuses 1 'in the rehearsal' follow --rehearse
check "with the data whole" serves 8001 rows precious
check "and an alert" alerted "(Migrate badly) has failed in stack db"
author revert --no-commit HEAD
push "Revert the migration"
check "a revert" follow --rehearse
check "ends the condition" eventually 30 conditions_are ''
check "and restarts nothing" serves 8001 starts '1 2'
edit db/compose.yaml s/db:2/db:missing/
push "Mistype the tag"
check "a tag that does not exist fails" refuses 1 'does not run in db' follow
check "and is tried again" refuses 1 'does not run in db' follow

echo "  -- the checkout and its remote"
author reset --quiet --hard HEAD~
author commit --quiet --amend -m "Revert the migration again"
write site/src/page four
push "Rewrite the history"
check "a rewritten history is refused" refuses 1 "git reset --soft '@{upstream}'" follow
check "with an alert" alerted 'cannot be merged'
check "the advice" on_host git -C /srv/apps reset --soft '@{upstream}'
check "lets the next pass deploy" follow
check "the new history" serves 8003 page four
check "with the data whole" serves 8001 rows precious
write proxy/.env TOKEN=pushed
author add --force proxy/.env
push "Add a file that the server ignores"
check "a merge does not overwrite an ignored file" refuses 1 proxy/.env follow
author rm --quiet proxy/.env
push "Remove it again"
check "and goes on without it" follow
check "so the file is kept" equal "$(on_host cat /srv/apps/proxy/.env)" TOKEN=first
daemon login python3 -c 'import http.server, time
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        time.sleep(600 if "hung" in self.path else 0)
        self.send_response(401); self.send_header("WWW-Authenticate", "Basic realm=git"); self.end_headers()
http.server.ThreadingHTTPServer(("127.0.0.1", 8081), Handler).serve_forever()'
remote() { on_host git -C /srv/apps remote set-url origin "$1"; }
remote http://s3cret@127.0.0.1:8081/apps.git
check "a prompt for a password ends the pass" eventually 20 refuses 1 'could not read Password' follow
check "with an alert" alerted 'cannot be fetched'
check "and no credentials" finds_nothing grep s3cret - "$MACHINE/alerts" <<<"$(follow 2>&1 || cli status -o json)"
remote http://127.0.0.1:8081/hung.git
check "so does a remote that hangs" refuses 1 'has not finished within 3s' follow --timeout 3s
remote git://outside.test/apps.git

echo "  -- the network"
release 4 :
edit db/compose.yaml s/db:2/db:4/
edit site/src/Dockerfile s/db:1/db:4/
push "Raise both tags"
on_host nft 'add table ip outage; add chain ip outage in { type filter hook input priority 0; }
  add rule ip outage in tcp dport 5000 reject with tcp reset'
check "a registry that is down fails a pull and a build" refuses 1 'does not run in db, site' follow
check "and the database runs on" serves 8001 starts '1 2'
on_host nft delete table ip outage
check "the next pass tries both again" follow
check "and the tag runs" serves 8001 starts '1 2 4'

echo "  -- secrets"
install -D /dev/stdin "$MACHINE/bin/exec-env" <<'END'
#!/bin/sh
# Like "sops exec-env FILE COMMAND_LINE".
[ ! -e "$1" ] || export $(base64 -d "$1")
exec sh -c "$2"
END
on_host rm /srv/apps/proxy/.env
write proxy/a.conf 3
push "Lose the token"
check "a variable that has lost its value is an error" refuses 1 'had a value for TOKEN' follow
write proxy/secrets.env "$(base64 <<<TOKEN=second)"
push "Add the secrets"
check "a wrapper that fails is reported" refuses 1 'ended without a result' follow --wrap 'false secrets.env'
check "one that works" follow --wrap 'exec-env secrets.env'
check "sets the variable" serves 8002 token second
write proxy/secrets.env "$(base64 <<<TOKEN=third)"
push "Change the secret"
check "a change of its file" follow --wrap 'exec-env secrets.env'
check "is deployed" serves 8002 token third
check "a timer with the wrapper" follow --enable --wrap 'exec-env secrets.env'
write proxy/secrets.env "$(base64 <<<TOKEN=fourth)"
push "Change the secret again"
check "lends it to a pass by hand" follow
check "which sets the variable" serves 8002 token fourth
write proxy/b.conf 7
push "Change a file in a writable mount"
on_host git -C /srv/apps pull --quiet
check "after a pull and a deploy by hand" on_host env -C /srv/apps/proxy TOKEN=fourth "$WARREN" compose up -d
check "a pass" follow
check "delivers the mounted file" eventually 10 says 7 on_host curl -fsS 192.0.2.1:8002/conf
write db/compose.yaml "include: [../common/more.yaml]
$(cat "$AUTHOR/db/compose.yaml")"
push "Include a file, and forget it"
check "a missing include fails" refuses 1 'does not exist' follow
write common/more.yaml 'services: {}'
push "Add the file"
check "and is tried again once it is there" says 'Stack deployed: db' follow
write db/compose.override.yaml 'services: {db: {environment: {A: b}}}'
push "Add an override"
check "a new override file is reported" refuses 1 'compose.override.yaml is new' follow
check "--deploy writes it" refuses 1 "has the commit's files" follow --deploy db
check "and a deploy by hand" by_hand db
check "reads it" follow
check "the timer ends" follow --disable

echo "  -- the owner's hand"
number=4
next_page() { write site/src/page $((number += 1)) && push "Write page $number"; }
site() { cli compose -f /srv/apps/site/compose.yaml "$@"; }
site stop >/dev/null 2>&1
next_page
check "a stopped stack is skipped" says 'site is skipped, because it is stopped' follow
check "visibly" listed site follow 'skipped: stopped'
site start >/dev/null 2>&1
check "once it is started" follow
check "it gets the commit" serves 8003 page $number
cli stack rollback site >/dev/null 2>&1
next_page
check "one that is rolled back is skipped" says 'because it is rolled back' follow
check "and keeps its page" serves 8003 page four
site down >/dev/null 2>&1
check "so is one that is down" says 'because it is down' follow
check "a deploy by hand" site up -d --build
check "resumes it" listed site follow 'no timer'

echo "  -- kills"
for delay in 0.1 0.3 0.6 1 2 4; do
  next_page
  on_host timeout -s KILL $delay "$WARREN" stack follow /srv/apps --rehearse >/dev/null 2>&1 || true
  check "a pass that is killed after $delay s is completed" follow --rehearse
  check "and the page is new" serves 8003 page $number
done
write site/src/added file
next_page
on_host sh -ec 'cd /srv/apps; git fetch --quiet; git rev-parse --short=12 @{u} | tr -d "\n" >.git/warren-merge
  for file in site/src/added site/src/page; do git show "@{u}:$file" >$file; done; touch .git/index.lock'
check "so is one that was killed in its merge" follow
check "and the page is new" serves 8003 page $number

echo "  -- what a pass leaves to its owner"
edit site/compose.yaml 's/^    ports:.*/    network_mode: host\n    command: httpd -f -p 8003 -h \/page/'
push "Use the host's network"
check "a change that cannot be rehearsed" refuses 1 'cannot be rehearsed' follow --rehearse
check "waits under a condition" conditions_are follow-not-rehearsed
advice=$(cli status -o json | jq -r '.conditions[0].nextStep | sub("^[^:]*: "; "")' || true)
check "whose command" on_host "PATH=$(dirname "$WARREN"):/usr/bin:/usr/sbin" sh -c "$advice"
check "ends it" conditions_are ''
author rm -rq site
push "Remove the site"
check "a stack whose files have gone is reported" refuses 1 'site/compose.yaml has gone' follow
check "and keeps running" serves 8003 page $number
cli stack delete site >/dev/null 2>&1
check "until it is deleted" conditions_are ''
check "an editor mounts the checkout" cli service create editor --mount /srv/apps:/data --image 127.0.0.1:5000/db:1 -- sleep 600
check "a container that can write .git stops the pass" refuses 1 'service editor can write /srv/apps/.git' follow
