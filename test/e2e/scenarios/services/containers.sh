# shellcheck shell=bash disable=SC2016,SC2034,SC2094,SC2154
# cp, top, signals and the streams of exec, through a follower to a worker.
use fleet probes
fleet_up h1 h2 h3
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
require "a follower joins" starts h2 manager join --leader h1:8080 --node-id h2 --manager-only \
  --token "$(w h1 cluster join-token manager -q)"
require "a worker joins" starts h3 worker start --manager h1:8080 --node-id h3 \
  --token "$(w h1 cluster join-token worker -q)"
API=h2
eventually 20 load_image h3
files=$MACHINE/files
mkdir -p "$files/site/sub"
echo page >"$files/site/sub/page"
head -c "${dump_megabytes:=5}MB" /dev/urandom >"$files/dump"
check "a service runs" service app --user 1000:1000 --mount data:/data --mount "$files/site:/site:ro" \
  --mount type=tmpfs,target=/small,size=1MiB --mount "$files/site/sub/page:/page:ro" -- \
  sh -c 'trap "echo reloaded" HUP; trap exit TERM; while :; do sleep 600 & wait; done'

copy() { api service cp "$@"; }
in_app() { api service exec --plain app -- busybox "$@"; }
piped() { api service exec -i app -- sh -c "$1"; }
# outputs TEXT COMMAND...
outputs() { local output && output=$("${@:2}") && equal "$output" "$1"; }

check "a directory is copied into a volume" copy -a "$files/site" app:/data
check "-a gives it to the container's user" outputs 1000:1000 in_app stat -c %u:%g /data/site/sub/page
check "it is copied back" copy app:/data/site "$files/back"
check "unchanged" diff -r "$files/site" "$files/back"
check "an archive is read from standard input" copy - app:/data < <(tar -C "$files/site" -cz sub)
check "and written to standard output" outputs page tar -xO < <(copy app:/data/sub -)
check "one that is cut off fails" refuses 2 "cut off" copy - app:/data < <(tar -C "$files" -c dump | head -c 99999)
check "a read-only mount refuses" refuses 1 read-only copy "$files/dump" app:/site
check "so does a full disk" refuses 1 "disk is full" copy "$files/dump" app:/small
check "and a file that is a mount" refuses 1 "is a mount" copy "$files/dump" app:/page
check "neither leaves a part" outputs "" in_app find /small /data -maxdepth 1 -type f
check "a missing local file is named" refuses 3 "on this machine" copy "$files/missing" app:/data
in_app ln -s "$files/dump" /small/link
check "a link does not lead to the node" refuses 3 "no such file" copy -L app:/small/link "$files/leak"

users() { api service top app -o json | jq -r '.[] | select(.command == "sleep 600").user'; }
check "top lists a child process" outputs 1000 users
check "a signal is sent" api service kill --signal HUP app
check "and arrives" eventually 10 says reloaded api service logs app
check "an unknown one is refused" refuses 2 "unknown signal" api service kill --signal NOPE app

echoes() { piped 'sleep 0.5; cat' <"$files/dump" | { sleep 1 && cmp - "$files/dump"; }; }
check "$dump_megabytes MB pass through exec between slow readers" echoes
check "a command may end before its input" refuses 7 "" piped 'sleep 0.2; exit 7' <"$files/dump"
check "input that cannot be read is an error" refuses 1 "standard input" piped cat <"$files"
check "exec warns of input that it drops" says "add -i" api service exec app -- cat <"$files/dump"

check "the service stops" api service stop app
check "its volume is written" copy "$files/site/sub/page" app:/data/restored
check "and its own files" copy "$files/site/sub/page" app:/restored
check "and they are read" outputs page tar -xO < <(copy app:/restored -)
check "read-only holds" refuses 1 read-only copy "$files/site/sub/page" app:/site
check "no container is left" outputs "" c h3 containers list -q
check "it starts" api service start app
check "with both files" outputs $'page\npage' in_app cat /data/restored /restored
rm -r "$files"
unset dump_megabytes
