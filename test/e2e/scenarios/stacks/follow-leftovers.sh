# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# What a pass leaves behind when it rejects, undoes or waits, and what it must not take from the owner.
use followed-projects
require "a manager and a worker are up" followed_fleet_up --node-down 10s
for tag in 1 2; do require "tag $tag is published" publish $tag; done

begin builds "a rejected build, and files outside git"
project built h1 'build: .' 'volumes: [./data:/www/data]'
project user h1
for stack in built user; do edit $stack/compose.yaml 's/image: .*/image: myapp:latest/'; done
write .gitignore $'data\nlocal.conf\n.env'
write built/Dockerfile "FROM $image:1
COPY . /www/site/"
project distant h2
edit distant/compose.yaml 's|image: .*|build: .|'
cp "$AUTHOR"/{built,distant}/Dockerfile
for stack in built distant; do write $stack/page one; done
require "the stacks are deployed" deployed 'mkdir built/data; echo precious >built/data/rows
  echo mine >built/local.conf' built user distant
in_checkout sh -c 'echo A=b >built/.env'
for stack in built distant; do write $stack/page two; done
push "Change the page"
check "a pass names what its build does not get" says 'does not get built/.env, built/data' follow --rehearse
check "the commit runs" serves built site/page two
check "with the ignored file" serves built site/local.conf mine
check "and without .env" has_no built site/.env
check "a worker gets its build too" serves distant site/page two
echo 'CMD ["sh", "-c", "echo destroyed >/www/data/rows; exit 1"]' >>"$AUTHOR/built/Dockerfile"
push "Migrate badly"
check "a bad build is rejected" waits built --rehearse
check "compose up" as_owner /srv/builds/built warren compose up -d
check "runs the earlier build" serves built site/page two
check "on whole data" serves built data/rows precious
edit user/compose.yaml '$a\    environment: {WORD: next}'
push "Change the other stack"
check "a stack that names the image is deployed" refuses 1 'Stack deployed: user' follow --rehearse
check "with the last good build" serves user site/page two

begin live "a file that fails only in the live deploy"
project beacon h1
beacon=10.250.0.11:$port
loads='command: [sh, -c, ". /www/conf/f; echo $$V >/www/v; exec httpd -f -h /www"]'
project fileonly h1 'volumes: [./conf:/www/conf]' "$loads"
project withtag h2 'volumes: [./conf:/www/conf]' "$loads"
for stack in fileonly withtag; do write $stack/conf/f V=one; done
require "the stacks are deployed" deployed : beacon fileonly withtag
for stack in fileonly withtag; do
  write $stack/conf/f "V=two; if busybox timeout 2 wget -qO- $beacon/tag; then exit 1; fi"
done
retag withtag 2
check "the pass fails" captures 1 follow --rehearse
check "and says that both run again" equal "$(grep -c 'runs with its earlier files again' <<<"$last_output")" 2
for stack in fileonly withtag; do check "$stack has its earlier file" serves $stack v one; done
check "no rollout stays paused" eventually 10 status_has rollout-failed '[.conditions[]?.kind] | index($word) | not'

begin shapes "new mounts and directories"
project fresh h1
project remote h2
project steps h1 'volumes: [./steps:/www/steps:ro]'
project forgot h1 'volumes: [./app.conf:/www/conf]'
for step in 1 2; do write steps/steps/$step/up $step; done
require "the stacks are deployed" deployed : fresh remote steps forgot
for stack in fresh remote; do
  echo '    volumes: [./site:/www/site, ./app.conf:/www/conf]' >>"$AUTHOR/$stack/compose.yaml"
  write $stack/site/page new
done
for stack in fresh remote forgot; do write $stack/app.conf new; done
author rm -r --quiet steps/steps/2
push "Add mounts and a forgotten file, and delete a directory"
check "a pass rehearses them" follow --rehearse
for stack in fresh remote; do check "$stack has its new directory" serves $stack site/page new; done
for stack in fresh remote forgot; do check "$stack has its new file" serves $stack conf new; done
check "the emptied directory has gone" prints steps_app 'ls /www/steps' 1

begin secrets "a wrapper's files"
as_owner /srv sh -c 'printf "#!/bin/sh -ae\n. ./\$1; exec sh -c \"\$2\"\n" | install /dev/stdin /srv/exec-env'
project rotated h1 'environment: {WORD: "${WORD}"}'
project nested h1 'environment: {WORD: "${WORD}"}' \
  'command: [sh, -c, "[ $$WORD != bad ] || exit 1; echo $$WORD >/www/word; exec httpd -f -h /www"]'
write rotated/secrets.env WORD=old
write nested/secrets/prod.env WORD=good
require "the stacks are deployed" deployed 'echo WORD=rotated >rotated/secrets.env
  cd rotated; exec-env secrets.env "warren stack deploy"; cd ../nested; exec-env secrets/prod.env "warren stack deploy"'
wrappers=(--wrap-stack 'rotated=exec-env secrets.env' --wrap-stack 'nested=exec-env secrets/prod.env')
retag rotated 2
check "a pass" follow "${wrappers[@]}"
check "deploys the commit" serves rotated tag 2
check "with the edit that was deployed by hand" serves rotated word rotated
write nested/secrets/prod.env WORD=bad
push "Break a secret"
check "a bad one is rejected" waits nested --rehearse "${wrappers[@]}"
check "a deploy by hand" as_owner /srv/secrets/nested exec-env secrets/prod.env "warren compose up -d"
check "has the earlier file" serves nested word good

begin consent "what waits, and what --deploy accepts"
write .gitignore ''
project untracked h1 'environment: {WORD: "${WORD}"}'
write untracked/.env WORD=placeholder
project twice h1 'volumes: [old:/www/data]' 'environment: {WORD: first}'
project mistyped h1 'volumes: [old:/www/data]'
for stack in twice mistyped; do echo 'volumes: {old: }' >>"$AUTHOR/$stack/compose.yaml"; done
project widened h1 'volumes: [./data/db:/www/data]'
project passed h1 'environment: [WORD=first]'
require "the stacks are deployed" deployed 'echo WORD=real >untracked/.env' untracked twice mistyped widened passed
for stack in twice mistyped widened; do require "$stack has data" run ${stack}_app 'echo precious >/www/data/rows'; done
author rm --quiet --cached untracked/.env
write .gitignore .env
edit twice/compose.yaml 's/first/"${OPTIONAL}"/'
edit mistyped/compose.yaml 's|/www/data|/www/dat|'
edit widened/compose.yaml 's|data/db:|data:|'
edit passed/compose.yaml 's/WORD=first/WORD/'
retag untracked 2
check "all wait" refuses 1 'does not run in mistyped, passed, twice, untracked, widened;' follow
for stack in mistyped widened; do check "$stack keeps its data" serves $stack data/rows precious; done
check "and the last its variable" serves passed word first
check "--deploy ends the wait for an untracked .env" refuses 1 'Stack deployed: untracked' follow --deploy untracked
check "the commit runs" serves untracked tag 2
check "with the server's file" serves untracked word real
check "which stays" equal "$(in_checkout cat untracked/.env)" WORD=real
edit twice/compose.yaml 's/old:/new:/'
push "Rename the volume"
check "--deploy shows a new reason with the other" refuses 1 twice_old follow --deploy twice
check "and does not accept it" serves twice data/rows precious
check "the next one does" refuses 1 'Stack deployed: twice' follow --deploy twice
check "so the volume is new" eventually 10 has_no twice data/rows

begin reset "a commit on the server"
project keyed h1 'volumes: [./key.pem:/www/key:ro]'
require "the stack is deployed" deployed 'echo secret >keyed/key.pem; echo dump >backup.sql' keyed
in_checkout sh -c 'git add -A; git -c user.name=owner -c user.email=owner@example.com commit -qm Save'
retag keyed 2
check "a pass advises a reset" refuses 1 "git reset --soft '@{upstream}'" follow
in_checkout git reset --soft '@{upstream}'
check "the next one" follow
check "deploys the commit" serves keyed tag 2
check "with the owner's key" serves keyed key secret
check "and leaves the other file" in_checkout grep dump backup.sql

begin restored "a rollback with data"
project near h1 'volumes: [./conf:/www/conf]'
project far h2 'volumes: [./conf:/www/conf]'
for stack in near far; do write $stack/conf/f one; done
require "the stacks are deployed" deployed : near far
for stack in near far; do
  require "$stack has data" run ${stack}_app 'echo precious >/www/conf/rows'
  write $stack/conf/f two
  write $stack/conf/g new
  retag $stack 2
done
require "they get a commit" follow --rehearse
for stack in near far; do
  require "$stack is rolled back" api stack rollback $stack --with-data --yes
  check "--deploy writes its files" says "has the commit's files" follow --deploy $stack
  check "after a deploy by hand" by_hand $stack
  check "it has the commit's image" serves $stack tag 2
  check "its changed file" serves $stack conf/f two
  check "its new file" serves $stack conf/g new
  check "and the data" serves $stack conf/rows precious
done
