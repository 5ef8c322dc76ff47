# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# What an unattended pass must not deploy, and what it must try again. Each case has a repository and a checkout of its
# own, so that a failure in one does not spread.
use followed-projects
require "a manager and a worker are up" followed_fleet_up --node-down 10s
for tag in 1 2; do require "tag $tag is published" publish $tag; done

begin renamed "a volume's key is renamed"
project renamed h1 'volumes: [old:/www/data]'
echo 'volumes: {old: }' >>"$AUTHOR/renamed/compose.yaml"
require "the stack is deployed" deployed : renamed
require "and has data" run renamed_app 'echo precious >/www/data/rows'
edit renamed/compose.yaml 's/old:/new:/'
push "Rename the volume"
check "the stack waits" waits renamed
check "and keeps its data" serves renamed data/rows precious
edit renamed/compose.yaml 's/new:/old:/'
retag renamed 2
check "the earlier key ends the wait" goes_on renamed
check "and the commit runs" serves renamed tag 2

begin variable "new variables"
project variable h1 'environment: {WORD: first}'
require "the stack is deployed" deployed : variable
edit variable/compose.yaml 's/WORD: first/WORD: "${GREETING:-default}"/'
push "Read a variable with a default"
check "one with a default is deployed" goes_on variable
check "with that value" serves variable word default
edit variable/compose.yaml 's/GREETING:-default/PASSWORD/'
push "Read a password"
check "one that is unset makes the stack wait" waits variable
check "with its earlier value" serves variable word default
in_checkout sh -c 'echo PASSWORD=hunter2secret >variable/.env'
check "setting it ends the wait" goes_on variable
check "and the application has it" serves variable word hunter2secret
edit variable/compose.yaml "s/ports: .*/ports: ['\${PASSWORD}']/"
push "Take the password for a port"
check "an invalid value fails" waits variable
viewer() { on h1 env "HOME=$MACHINE/viewer" "$WARREN" "$@"; }
require "a viewer's context is issued" api context export "$MACHINE/eve.json" --role viewer
require "and imported" viewer context import eve "$MACHINE/eve.json"
viewer_reads() {
  captures '0|1' viewer --context eve "$@" -o json && grep -q variable <<<"$last_output" &&
    finds_nothing grep hunter2secret <<<"$last_output"
}
check "a viewer does not read it in status" viewer_reads status
check "nor in the list" viewer_reads stack list
check "nor in the stack" viewer_reads stack inspect variable

begin envfiles "a container edits an env file"
project direct h1 'volumes: [./.env:/app.env, "${DATA}:/www/data:ro"]'
project linked h1 'volumes: [./config:/config]' 'environment: {WORD: "${WORD}"}'
project tracked h1 'volumes: [./config:/config]' 'env_file: config/app.env'
write tracked/config/app.env WORD=committed
require "the stacks are deployed" deployed 'mkdir /srv/public /srv/private linked/config
  echo public >/srv/public/page; echo private >/srv/private/page; echo DATA=/srv/public >direct/.env
  echo WORD=recorded >linked/config/app.env; ln -s config/app.env linked/.env' direct linked tracked
require "one edits its .env" run direct_app 'echo DATA=/srv/private >/app.env'
retag direct 2
check "its stack waits" waits direct
check "and mounts no other path" serves direct data/page public
check "a deploy by hand" by_hand direct
check "accepts the file" goes_on direct
check "and the commit runs" serves direct tag 2
require "one edits a tracked file" run tracked_app 'echo WORD=edited >/config/app.env'
retag tracked 2
check "a pass" follow
check "deploys the commit" serves tracked tag 2
check "with the commit's file" serves tracked word committed
require "one edits the file behind a link" run linked_app 'echo WORD=edited >/config/app.env'
retag linked 2
check "its stack waits" waits linked
check "with the recorded value" serves linked word recorded

begin edited "an uncommitted edit of a Compose file"
project edited h1 'environment: {WORD: committed}' 'volumes: [./page:/www/page:ro]'
echo "  second: {image: '$image:1', stop_grace_period: 0s, deploy: {update_config: {monitor: 0s}}}" \
  >>"$AUTHOR/edited/compose.yaml"
write edited/page one
require "the stack is deployed" deployed : edited
in_checkout sed -i -e s/committed/draft/ -e /second:/d edited/compose.yaml
write edited/page two
push "Change the page"
check "a pass" follow
check "deploys the commit" serves edited page two
check "without the edit" serves edited word committed
check "prunes no service" api service inspect edited_second
check "and leaves the edit" in_checkout grep draft edited/compose.yaml

begin late "failures that the commit has not caused"
project late h1
require "the stack is deployed" deployed : late
retag late 3
check "a tag that is not pushed yet fails" waits late
publish 3
check "the next pass tries it again" goes_on late
check "and it runs" serves late tag 3
retag late 4
check "another fails before its rehearsal" waits late --rehearse
publish 4 'exit 1'
check "the retry rehearses it" waits late --rehearse
check "so its crash stops nothing" serves late tag 3
printf '    networks: [proxy]\nnetworks: {proxy: {external: true}}\n' >>"$AUTHOR/late/compose.yaml"
retag late 2
check "a network that does not exist yet fails" waits late
require "it is created" api network create proxy
check "the next pass tries again" goes_on late
check "and the commit runs" serves late tag 2

begin login "a builder's login"
python3 -W ignore -c 'import crypt; print("owner:" + crypt.crypt("secret", crypt.METHOD_BLOWFISH))' >"$FLEET/logins"
echo "{version: 0.1, storage: {filesystem: {rootdirectory: $FLEET/registry}}, http: {addr: '127.0.0.1:5001'},
  auth: {htpasswd: {realm: test, path: $FLEET/logins}}}" >"$FLEET/private.yaml"
on h1 setsid docker-registry serve "$FLEET/private.yaml" </dev/null >>"$log/registry.out" 2>&1 &
disown
project login h1
edit login/compose.yaml 's/image: .*/build: ./'
write login/Dockerfile "FROM $image:1"
require "the stack is deployed" deployed : login
write login/Dockerfile 'FROM 127.0.0.1:5001/app:2'
push "Build on a private image"
check "a build without it fails" waits login
require "the owner logs in" in_checkout buildah login --tls-verify=false -u owner -p secret 127.0.0.1:5001
check "the next pass builds again" goes_on login
check "and the commit runs" serves login tag 2

begin branch "the followed branch"
project branch h1
require "the stack is deployed" deployed : branch
author push --quiet origin HEAD:refs/heads/other
check "a pass" follow
check "fetches no other branch" lacks other in_checkout git for-each-ref
git -C "$REMOTE" branch --move main trunk
check "a pass fails when the remote has renamed it" exits_with 1 follow
check "under a condition" status_has /srv/branch '.conditions | tostring | contains($word)'

begin parts "submodules and LFS files"
git clone --quiet --bare "$FLEET/remotes/branch.git" "$FLEET/remotes/theme.git"
project module h1 'volumes: [./site:/www/site:ro]'
project large h1 'volumes: [./site:/www/site:ro]'
for stack in module large; do write $stack/site/page one; done
require "the stacks are deployed" deployed : module large
# whole_or_waits STACK PATH TEXT: the stack has the file, or it waits with its earlier page.
whole_or_waits() {
  any_pass || return
  if [ "$(failure_of "$1")" = null ]; then serves "$@"; else condition_names "$1" && serves "$1" site/page one; fi
}
git clone --quiet "$FLEET/remotes/theme.git" "$AUTHOR/module/site/theme"
author submodule --quiet add git://127.0.0.1/theme.git module/site/theme >/dev/null
write module/site/page two
push "Add a submodule"
check "a new submodule is deployed whole, or waits" whole_or_waits module site/theme/.gitignore .env
write large/site/film "version https://git-lfs.github.com/spec/v1
oid sha256:$(echo film | sha256sum | cut -d' ' -f1)
size 5"
write large/.gitattributes 'film filter=lfs diff=lfs merge=lfs -text'
write large/site/page two
push "Add a file that LFS keeps"
check "so does an LFS file" whole_or_waits large site/film film

begin held "one stack holds only itself"
for stack in chowned saved; do
  project $stack h1 'volumes: [./config:/www/config]'
  write $stack/config/file one
done
project bystander h1
require "the stacks are deployed" deployed : chowned saved bystander
require "a container takes its directory" run chowned_app 'busybox chown -R 33:33 /www/config'
write chowned/config/file two
retag bystander 2
check "a commit that changes a file there waits" waits chowned
check "with the earlier file" serves chowned config/file one
check "the other stack has the commit" serves bystander tag 2
author revert --no-commit HEAD
push "Revert both"
check "a revert ends the wait" goes_on chowned
check "and reaches the other stack" serves bystander tag 1
edit bystander/compose.yaml '$a\    environment: {WORD: next}'
push "Change the other stack again"
check "the next push" goes_on bystander
check "is deployed" serves bystander word next
check "without the reverted tag" serves bystander tag 1
require "an application saves its tracked file" run saved_app 'echo saved-by-the-application >/www/config/file'
write saved/config/file two
retag bystander 2
check "a commit that changes it waits" waits saved
check "with the application's version" serves saved config/file saved-by-the-application
check "the other stack has the commit" serves bystander tag 2
check "--deploy ends the wait" goes_on saved --deploy saved
check "with the commit's version" serves saved config/file two
check "and keeps a copy" in_checkout grep -r saved-by-the-application .git/warren-kept
check "the checkout is at the commit" equal "$(in_checkout git rev-parse --short=12 HEAD)" "$(pushed)"

begin wrappers "a wrapper for one stack"
project secret h1 'environment: {WORD: "${WORD}"}'
project plain h1
write secret/secrets.env WORD=unwrapped
require "the stacks are deployed" deployed 'echo WORD=first >secret/.env' secret plain
in_checkout sh -c 'printf "#!/bin/sh -ae\n. ./\$1; exec sh -c \"\$2\"\n" | install /dev/stdin /srv/exec-env'
for stack in secret plain; do retag $stack 2; done
check "a pass" follow --wrap-stack 'secret=exec-env secrets.env'
check "wraps that stack" serves secret word unwrapped
check "and deploys the other without it" serves plain tag 2

begin skipped "skipped stacks"
for stack in wiki blog; do project $stack h1; done
require "the stacks are deployed" deployed : wiki blog
retag blog 2
require "one gets a commit" follow
require "and is rolled back" api stack rollback blog
require "the other is stopped" in_checkout warren compose -f wiki/compose.yaml stop
for stack in wiki blog; do retag $stack 3; done
check "a pass skips both" any_pass
check "and deploys nothing" serves blog tag 1
check "status shows the one that is rolled back" status_has blog 'tostring | contains($word)'
check "and the one that is stopped" status_has wiki 'tostring | contains($word)'

begin copies "a worker's copy of a directory"
for stack in deleted kept conflict; do
  project $stack h2 'volumes: [./config:/www/config]'
  for file in file other; do write $stack/config/$file one; done
done
require "the stacks are deployed" deployed : deleted kept conflict
for stack in kept conflict; do
  require "$stack changes its file" run ${stack}_app 'echo changed >/www/config/file'
done
author rm --quiet deleted/config/file
push "Delete a file"
check "a pass sees a deleted file" any_pass
[ "$(failure_of deleted)" = null ] || check "--deploy ends its wait" goes_on deleted --deploy deleted
check "the copy loses it" eventually 10 has_no deleted config/file
check "and keeps the other" serves deleted config/other one
author rm --quiet kept/config/file
push "Delete a file that has changed in the copy"
check "a pass sees a deleted file that has changed there" any_pass
check "the copy keeps it" serves kept config/file changed
check "under a condition" condition_names kept
write conflict/config/file two
push "Change a file that has changed in the copy"
check "a pass sees a file that has changed on both sides" any_pass
check "the copy keeps its version" serves conflict config/file changed
check "under a condition" condition_names conflict

begin away "a node that is away"
project away h2 'volumes: [./data:/www/data]'
write away/data/rows precious
require "the stack is deployed" deployed : away
retag away 2
follow --rehearse >"$log/away.out" 2>&1 &
pass=$!
rehearsal_runs() { c h2 containers list -q 'labels."warren.service"~=drill' | grep .; }
require "its rehearsal begins" eventually 30 rehearsal_runs
fleet_power_off h2
require "the worker reboots" power_on h2
check "the pass ends" exits_with '0|1' wait $pass
check "the next one tries again if it has to" goes_on away --rehearse
check "and the commit runs" serves away tag 2
check "after a rehearsal" says copied api stack history away
