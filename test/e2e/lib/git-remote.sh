# shellcheck shell=bash
# A git server on the test host, an author's clone of its repository, and the owner's checkout in /srv/apps.
use comparison-host
AUTHOR=$MACHINE/author

author() { on_host git -C "$AUTHOR" -c user.name=test -c user.email=test@example.com "$@"; }
# git_remote_start: after start_surroundings.
git_remote_start() {
  on_host mount -t tmpfs -o mode=755 tmpfs /srv
  on_host git init --quiet --bare --initial-branch main "$MACHINE/remote/apps.git"
  on_host git init --quiet --initial-branch main "$AUTHOR"
  author remote add origin git://outside.test/apps.git
  daemon git git daemon --export-all --enable=receive-pack --listen=192.0.2.1 --base-path="$MACHINE/remote"
  eventually 30 author ls-remote origin
}
# write FILE TEXT: in the author's clone.
write() { mkdir -p "$(dirname "$AUTHOR/$1")" && printf '%s\n' "$2" >"$AUTHOR/$1"; }
# edit FILE SED_SCRIPT
edit() { sed -i "$2" "$AUTHOR/$1"; }
# push SUBJECT
push() { author add --all && author commit --quiet -m "$1" && author push --quiet --force origin HEAD:main; }
pushed() { author rev-parse --short=12 HEAD; }

cli() { on_host "$WARREN" "$@"; }
# answers PORT PATH TEXT
answers() { equal "$(on_host curl -fsS -m 5 "192.0.2.1:$1/$2" | xargs)" "$3"; }
serves() { eventually 10 answers "$@"; }
# listed STACK FIELD VALUE
listed() { equal "$(cli stack list -o json | jq -r --arg name "$1" ".[] | select(.name == \$name).$2")" "$3"; }
conditions_are() { equal "$(cli status -o json | jq -r '[.conditions[]?.kind] | sort | join(" ")')" "$1"; }
