# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release and out
# A followed checkout, for the office (office.sh) and for the rolling upgrade. /srv/apps is a clone of
# /srv/apps.git, to which an author pushes from /srv/author. The checks ask only what a user can see.
#
#   news    runs the last commit. It mounts a tracked file and ./data, and has a variable from an ignored .env
#   photos  runs the first commit, because the last one has failed its rehearsal

checkout_host=h1

author_git() { on "$checkout_host" git -C /srv/author -c user.name=test -c user.email=test@example.com "$@"; }
last_commit() { author_git rev-parse --short=12 HEAD; }

# push_commit SUBJECT
push_commit() { author_git add --all && author_git commit -qm "$1" && author_git push -q origin HEAD:main; }

# push_edit FILE SED_SCRIPT
push_edit() { on "$checkout_host" sed -i "$2" "/srv/author/$1" && push_commit "Change $1"; }

# create_checkout DIRECTORY: its files become the first commit.
create_checkout() {
  on "$checkout_host" git init -q --template= --bare --initial-branch main /srv/apps.git &&
    on "$checkout_host" git clone -q --template= /srv/apps.git /srv/author &&
    tar -C "$1" --mode u=rwX,go=rX -c . | on "$checkout_host" tar -C /srv/author -x --no-same-owner &&
    on "$checkout_host" sh -c 'printf "%s\n" .env data/ >/srv/author/.gitignore' &&
    push_commit "Add the projects" &&
    on "$checkout_host" git clone -q --template= /srv/apps.git /srv/apps &&
    on "$checkout_host" sh -c 'echo WORD=untracked >/srv/apps/news/.env'
}

follow_apps() { m1 stack follow /srv/apps "$@"; }

# The text of the column FOLLOW is for people, so only its presence is compared.
view_followed() {
  warren_on "$1" stack list -o json |
    jq 'INDEX(.name) | {news, photos} | map_values({services, commit, isFollowed: (.follow | length > 0)})'
}
view_follow_conditions() { view_conditions "$1" 'follow-.*'; }
view_follow_histories() {
  local stack
  for stack in news photos; do warren_on "$1" stack history "$stack" -o json; done | jq -s 'INDEX(.[0].stack)'
}

# lists_stack STACK FILTER
lists_stack() { holds ".[] | select(.name == \"$1\") | $2" m1 stack list; }
lists_failed_commit() { lists_stack photos ".follow | contains(\"$(last_commit)\")"; }
lists_last_commit() { lists_stack "$1" ".commit == \"$(last_commit)\""; }

# news_runs SETTINGS, photos_runs EDITION: each also has what git does not hold.
# shellcheck disable=SC2016 # the container's shell expands it
news_runs() { office_prints news_app 'cat /loaded /data/rows; echo $WORD' "$1 written untracked"; }
photos_runs() { office_prints photos_app 'cat /loaded /data/rows' "$1 written"; }

create_followed_stacks() {
  local stack
  require "a repository is cloned" create_checkout "$release/files/office/apps"
  for stack in news photos; do
    require "$stack is deployed from the checkout" deploy h1 "/srv/apps/$stack"
    require "and writes" write_to "${stack}_app" rows written
  done
  require "the checkout is followed" follow_apps --enable --every 1h --rehearse
  require "a commit changes news" push_edit news/settings s/first/second/
  require "the next one breaks photos" push_edit photos/compose.yaml s/EDITION=first/EDITION=broken/
  require "a pass fails" refuses 1 'does not run in photos' follow_apps
  require "it has deployed news" news_runs second
  require "and has left photos alone" photos_runs first
  require "which is listed as failed" lists_failed_commit
  require "and is a condition" \
    eventually 30 holds_in_view 'map(.kind) == ["follow-deploy-failed"]' view_follow_conditions h1
}

check_followed_stacks() {
  local containers
  check "news runs the last commit" eventually 90 news_runs second
  check "photos runs the one before its failure" eventually 90 photos_runs first
  check "and is listed with the commit that has failed" lists_failed_commit
  containers=$(runs h1)
  check "a pass without a push names the failed stack" refuses '0|1' photos follow_apps
  check "and replaces no container" still_run h1 "$containers"
  require "a commit changes news" push_edit news/settings s/second/third/
  check "a pass ends" exits_with '0|1' follow_apps
  check "it has deployed news, and has kept its data and .env" news_runs third
  check "which is listed with that commit" lists_last_commit news
  check "photos runs as before" photos_runs first
  check "and is still a condition" matches office/follow_conditions view_follow_conditions h1
  require "a commit repairs photos" push_edit photos/compose.yaml s/EDITION=broken/EDITION=repaired/
  check "a pass succeeds" follow_apps
  check "it has deployed photos, with its data" photos_runs repaired
  check "which is listed with that commit" lists_last_commit photos
  check "the condition ends" eventually 30 holds_in_view '. == []' view_follow_conditions h1
  check "the pass had the recorded --rehearse, so a rollback with data works" \
    m1 stack rollback photos --with-data --yes --timeout 2m
  check "and returns to the first edition" photos_runs first
}
