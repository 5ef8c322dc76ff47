# shellcheck shell=bash
# shellcheck disable=SC2016
# Secrets, configs and registry logins on three managers and two workers: use, rotation, rollback, a power cut without
# managers, and a restore from a backup.
use fleet
fleet_up h1 h2 h3 h4 h5

# put KIND VERB NAME VALUE [OPTION...]
put() { printf %s "$4" | w h2 "$1" "$2" "$3" - "${@:5}"; }
# pid_of HOST SERVICE: its running container's first process. This and `holds` need no manager.
pid_of() {
  local id
  for id in $(c "$1" containers list -q "labels.\"warren.service\"==$2"); do runs "$1" | awk -v id="$id" '$1 == id { print $2 }'; done
}
# holds HOST SERVICE PATH TEXT
holds() { equal "$(on "$1" cat "/proc/$(pid_of "$1" "$2")/root$3")" "$4"; }
inside() { w h1 service exec "$1" -- sh -c "$2"; }
# journaled HOST COUNT
journaled() { equal "$(journal_rows "$1" secret)" "$2"; }
service() { w h1 service create "$1" --image web:demo --stop-timeout 1s --update-monitor 1s --rollback-monitor 1s --timeout 90s "${@:2}"; }

require "a cluster begins" starts h1 cluster init --node-id m1 --manager-only --node-down 60s --log-level debug
manager_token=$(w h1 cluster join-token manager -q) worker_token=$(w h1 cluster join-token worker -q)
for n in 2 3; do
  require "a manager joins" starts h$n manager join --leader h1:8080 --token "$manager_token" --node-id m$n --manager-only \
    --node-down 60s
done
for n in 4 5; do
  require "a worker joins" starts h$n worker start --manager h1:8080 --token "$worker_token" --node-id w$n \
    --cni-subnet 10.99.0.0/24 --log-level debug
  c h$n images import "$MACHINE/web.tar" >/dev/null
done
check "three vote" eventually 20 voters_are h1 3

echo "  -- a container reads them"
check "a secret is created" put secret create db clear-one
check "a config is created" put config create site $'#!/bin/sh\necho clear-script'
check "a secret for memory only" put secret create key clear-key --no-offline
check "a name is taken once" refuses 4 "exists already" put secret create db other
check "an empty secret is refused" refuses 2 "is empty" put secret create empty ""
check "an endless one is refused" refuses 2 "500KiB" w h1 secret create big /dev/zero
check "a service needs its secret to exist" refuses 3 'secret "none" does not exist' service web --secret none
check "a service uses a secret and a config" service web --constraint node.id==w4 --read-only --user www \
  --secret db,uid=33,gid=33,mode=0400 --config site,target=/etc/site.sh,mode=0555
check "another uses the one for memory only" service vault --constraint node.id==w4 --secret key
check "the secret is there" equal "$(inside web 'cat /run/secrets/db')" clear-one
check "with its owner and mode" equal "$(inside web 'busybox stat -c "%u %g %a" /run/secrets/db')" "33 33 400"
check "read-only, from memory" inside web 'busybox grep -E "^tmpfs /run/secrets/db tmpfs ro," /proc/mounts'
check "the config can be a script" equal "$(inside web /etc/site.sh)" clear-script
check "the host keeps no mount of them" equal "$(on h4 grep -c /run/warren/secrets /proc/mounts)" 0
check "only the node that needs them has them" eval 'journaled h4 3 && journaled h5 0'
check "a config can be read back" equal "$(w h3 config inspect site --content | tail -1)" "echo clear-script"
check "the list names its users" equal "$(w h3 secret list -o json | jq -c 'map([.name, .services])')" '[["db",["web"]],["key",["vault"]]]'
check "one in use is not deleted" refuses 1 "in use by service web" w h1 secret delete db

echo "  -- rotation"
check "an update rolls the service" put secret update db clear-two --timeout 90s
check "to the new value" eventually 10 holds h4 web /run/secrets/db clear-two
check "a rollback" w h1 service rollback web --timeout 90s
check "returns to the old value" eventually 10 holds h4 web /run/secrets/db clear-one
check "the update again" put secret update db clear-two --timeout 90s
check "the worker forgets the old version" eventually 10 journaled h4 3

echo "  -- a power cut without managers"
fleet_cut h4
fleet_power_off h4
# Booting gives the host a new link, which is cut before its daemon starts.
fleet_boot h4
fleet_cut h4
check "the worker resumes" starts h4 start
check "the container is back with the new value" eventually 60 holds h4 web /run/secrets/db clear-two
check "and with its config" holds h4 web /etc/site.sh $'#!/bin/sh\necho clear-script'
check "the task of a --no-offline secret says why it waits" eventually 30 grep -q 'task.waiting .*secret key; it is --no-offline' "${log:?}/h4.log"
check "and does not run" equal "$(pid_of h4 vault)" ""
fleet_heal h4
check "it starts once a manager is back" eventually 60 holds h4 vault /run/secrets/key clear-key

echo "  -- a registry login"
registry=$MACHINE/registry
mkdir -p "$registry"
htpasswd -Bbn deploy clear-password >"$registry/htpasswd"
cat >"$registry/config.yml" <<EOF
version: 0.1
storage: { filesystem: { rootdirectory: $registry/data } }
http: { addr: "127.0.0.1:5000" }
auth: { htpasswd: { realm: test, path: $registry/htpasswd } }
EOF
on h5 setsid docker-registry serve "$registry/config.yml" </dev/null >"$registry/log" 2>&1 &
disown
private=127.0.0.1:5000/private:1
push() { c h5 images push --plain-http --user deploy:clear-password "$private" docker.io/library/web:demo; }
check "an image is in a private registry" eventually 20 push
login() { echo "$1" | w h3 registry login 127.0.0.1:5000 --username deploy --password-stdin; }
check "a pull without a login says what to do" refuses 7 "warren registry login" w h1 image pull "$private" --node w5
check "a wrong password is stored" login wrong
check "and is refused by the registry" refuses 7 401 w h1 image pull "$private" --node w5
check "another login replaces it" login clear-password
check "it is listed" equal "$(w h1 registry list -o json | jq -r '.[] | .name + " " + .username')" "127.0.0.1:5000 deploy"
check "a task pulls with it" service private --image "$private" --constraint node.id==w5
check "and so does image pull" w h2 image pull "$private" --node w5
check "only that node has it" eval 'journaled h5 1 && journaled h4 3'
check "a backup" w h1 cluster backup "$log/backup"
check "a logout" w h1 registry logout 127.0.0.1:5000
check "takes it from the node" eventually 10 journaled h5 0

echo "  -- no clear text"
for command in events "secret list" "secret inspect db" "service inspect web" "task list" "registry list"; do
  # shellcheck disable=SC2086 # words
  w h1 $command -o json >>"$log/answers"
done
check "no data directory, log, event or backup has a value" \
  finds_nothing grep -rlaE -D skip 'clear-(one|two|key|script|password)' "$FLEET"/*/disk "$log"/{*.log,answers,backup}

echo "  -- as a variable, and in a file"
printf 'name: env\nimage: web:demo\nstop-timeout: 1s\nconstraint: node.id==w5\nsecret-env: {PASSWORD: db}\n' >"$log/env.yaml"
check "a file sets a variable from a secret" w h1 apply -f "$log/env.yaml" --timeout 90s
check "the container has it" equal "$(inside env 'echo $PASSWORD')" clear-two
check "the same file changes nothing" equal "$(w h1 apply -f "$log/env.yaml")" "✓ Service unchanged: env"
check "a --no-offline secret is no variable" refuses 1 "--no-offline" w h1 service update env --secret-env-add KEY=key
check "an update takes the secret away" w h1 service update env --secret-env-rm PASSWORD --update-monitor 1s --timeout 90s
check "and the node forgets it" eventually 10 journaled h5 0

echo "  -- restored from the backup"
for host in h1 h2 h3; do fleet_power_off $host; done
rm -rf "$FLEET/$FABRIC-h1/disk"
fleet_boot h1
check "the backup is restored" w h1 cluster restore "$log/backup" --node-id m1 --manager-only
check "the manager starts" starts h1 start
check "a new service gets the secret and the config" service again --constraint node.id==w5 --secret db --config site,target=/site
check "with their values" eval 'holds h5 again /run/secrets/db clear-two && equal "$(inside again "sh /site")" clear-script'
check "the login is back too" equal "$(w h1 registry list -q)" 127.0.0.1:5000
fleet_down
