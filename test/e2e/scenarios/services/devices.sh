# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# The three ways to ask for a GPU get a made-up one, on the only node that has it.
# An image goes only to nodes of its architecture.
override program_on
use data cdi
fleet_up h1 h2 h3
mount_srv h1
require "a cluster" starts h1 cluster init --node-id h1
require "with a worker" joins h2
require "and an image" load_image h1
compose h1:media \
  "$(svc name '' '' 'user: www, devices: [nvidia.com/gpu=0]')" \
  "$(svc gpus '' 'mode: global' 'user: www, gpus: all')" \
  "$(svc reserved '' 'resources: {reservations: {devices: [{driver: nvidia, count: 1}]}}' 'user: www')"
check "a stack that asks for a GPU" api stack deploy -c /srv/media/compose.yaml media --detach
check "waits, and says why" eventually 30 waits media_name '2 nodes: no device nvidia.com/gpu=0'
check "so does a service with a path that no node has" create stick --device /dev/no-such-stick --detach
check "and says so" eventually 30 waits stick 'no device /dev/no-such-stick'

cdi_file 1 | on h2 sh -c "$INSTALL_GPU"
check "a node reports its new GPU" eventually 30 says nvidia.com/gpu=all api node inspect h2
for form in name gpus reserved; do
  check "$form: the task goes to that node" eventually 60 runs_on "media_$form" h2
  check "$form: and has the GPU" prints_words "media_$form" "$PROBE_GPU" "$SEEN_GPU 1"
done
check "the global service needs no other node" replicas_are h1 media_gpus 1/1
cdi_file 2 | on h2 sh -c "$INSTALL_GPU"
check "after a change of the driver, a restart" api compose -p media restart name
check "gets the new one" eventually 30 prints media_name 'echo $DRIVER' 2

check "a service with the GPU and a volume" create camera --gpus all --mount clips:/data
check "gets a standby, with a warning" says 'node h1 has no device' api volume update clips --standby
check "its volume does not move there" refuses 1 'node h1 has no device' api volume move clips --to h1
check "and does not switch over" refuses 1 'node h1 has no device' api volume failover clips

check "a service with data on the node without a GPU" create notes --mount notes:/data --constraint node.id==h1
check "is not stopped for one" refuses 1 'volume move notes' api service update notes --gpus all
check "and still runs" runs_on notes h1
check "it may leave that node" api service update notes --constraint-rm node.id==h1
check "its volume moves, as advised" api volume move notes --to h2
check "and then it gets the GPU" api service update notes --gpus all
check "it gives the GPU up" api service update notes --gpus 0
check "and moves back" api volume move notes --to h1
check "a rollback does not stop it either" refuses 1 'has no device' api service rollback notes
check "a global service with a path there" create edge --mode global --mount /srv/media:/data --constraint node.id==h1
check "is not left without a node" refuses 1 'copy the files' api service update edge --gpus all
check "both are deleted" api service delete notes edge

# The daemon takes its architecture from uname.
# shellcheck disable=SC2317 # launches calls it
program_on() { echo setarch linux32 "$WARREN"; }
require "a node of another architecture joins" joins h3
check "a service with a loaded image" create rows --mount rows:/data --constraint node.id!=h1
check "avoids that node, although it is idle" runs_on rows h2
check "a global service" create agent --mode global
check "leaves it out" replicas_are h1 agent 2/2
check "and no standby goes there" refuses 1 'not for the platform' api volume update rows --standby-node h3
