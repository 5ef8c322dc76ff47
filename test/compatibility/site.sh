# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release, and fleet.sh sets log
# The site: the second cluster in the fixtures of 0.3.0 and later, for record-site.sh and check-site.sh.
# h1 is manager m1, which runs no tasks. h2 is worker w2, which has the volumes `ledger` and `orders`. h3 is worker w3,
# which has their standbys, the volume `pages`, a superseded volume, the trash and the proxy.
use programs ingress

has_site() { [ -d "$release/files/site" ]; }

floating_address=10.250.0.100
# Not the default image, whose name changes with Traefik's version.
# shellcheck disable=SC2034 # for images.sh and record-site.sh
proxy_image=registry.invalid/traefik:site
# The backup destination `local`. Each host has it as /srv.
# From 0.4.0 on, /srv/spare is the damaged destination `spare`.
repository=$MACHINE/repository

site_up() {
  local host
  fleet_up h1 h2 h3 h4
  rm -rf "$repository" && mkdir "$repository"
  echo 'a password for tests' >"$MACHINE/password"
  for host in h1 h2 h3 h4; do mount_repository "$host"; done
}
mount_repository() { on "$1" mount --bind "$repository" /srv; }

start_receiver() {
  on h1 setsid python3 "$E2E/helpers/alert-receiver.py" 8000 "$log/requests" </dev/null >>"$log/receiver.out" 2>&1 &
  disown
  eventually 30 on h1 bash -c ': </dev/tcp/127.0.0.1/8000'
}

start_mail_receiver() {
  on h1 setsid python3 "$E2E/helpers/mail-receiver.py" 2525 "$log/mail" </dev/null >>"$log/receiver.out" 2>&1 &
  disown
  eventually 30 on h1 bash -c ': </dev/tcp/127.0.0.1/2525'
}

# alerted KIND SUBJECT STATES: the receiver got exactly these messages about the condition, with the URL's password.
alerted() {
  equal "$(jq -r --arg kind "$1" --arg subject "$2" 'select(.authorization == "Basic \("team:letmein" | @base64)")
    | .body | fromjson | .conditions[] | select(.kind == $kind and .subject.name == $subject).state' \
    "$log/requests" | xargs)" "$3"
}

node_is() { holds ".state == \"NODE_STATE_$2\"" m1 node inspect "$1"; }

# runs_on HOST SERVICE NODE
runs_on() {
  holds "map(select(.desiredState == \"DESIRED_STATE_RUNNING\") | [.nodeId, .status.state])
    == [[\"$3\", \"TASK_STATE_RUNNING\"]]" warren_on "$1" service ps "$2"
}

# write_to SERVICE FILE TEXT
write_to() { m1 service exec "$1" -- sh -c "echo $3 >/data/$2" </dev/null; }

# shellcheck disable=SC2034 # for record-site.sh and check-site.sh
site_views=(specs records alerts certificates ingress routes destinations)
# shellcheck disable=SC2034 # the same, from 0.4.0 on
later_site_views=(authority proofs damage)
view_specs() { view_services "$1" | jq 'map_values({id, spec, control})'; }
view_certificates() { warren_on "$1" certificate list -o json | jq 'INDEX(.name)'; }
view_ingress() { warren_on "$1" ingress config -o json | jq 'del(.addressHolders) | .proxy |= {id, spec}'; }
view_routes() { warren_on "$1" ingress list -o json | jq 'map(del(.problem)) | INDEX(.name)'; }
view_alerts() { warren_on "$1" alert list -o json | jq 'map(del(.meta, .notices)) | INDEX(.name)'; }
view_trash() { warren_on "$1" volume list --deleted -o json | jq 'map(del(.sizeBytes)) | INDEX(.dataId)'; }
view_snapshots() { warren_on "$1" backup snapshots -o json | jq 'INDEX(.id)'; }
view_destinations() { warren_on "$1" backup list -o json | jq 'map(.destination | del(.meta))'; }

# `status` exits with 1 while there is a condition.
view_silences() { { warren_on "$1" status -o json || [ $? = 1 ]; } | jq -e .silences; }

# The volumes, without what depends on the file system and on which nodes are up.
view_records() {
  view_volumes "$1" |
    jq 'map_values(del(.meta, .sizeBytes, (.standbyStatus | .age, .state, .reason, .sizeBytes, .verification)))'
}

# Only the primary's node reports it.
view_verification() { warren_on "$1" volume inspect orders -o json | jq -e '.standbyStatus.verification'; }

# What the checks and drills of each destination have found.
view_proofs() {
  warren_on "$1" backup list -o json | jq 'INDEX(.destination.name) | map_values(
    {damage: .check.damage, drills: [.drills[]?.record | select(.succeededAt) | del(.meta)]})'
}
view_damage() {
  { warren_on "$1" status -o json || [ $? = 1 ]; } |
    jq '[.conditions[]? | select(.kind == "backup-damaged") | {id, severity, subject, since, detail}]'
}
view_authority() { warren_on "$1" certificate ca | jq -Rs '{root: .}'; }

# Reads a tar archive, and prints the mode, owner, mtime, name and content of each member that is no directory.
describe_archive() {
  python3 -c 'import io, json, os, sys, tarfile
archive = tarfile.open(fileobj=io.BytesIO(sys.stdin.buffer.read()))
print(json.dumps(sorted(
    f"{os.path.normpath(m.name)} {m.uid}:{m.gid} {m.mode & 0o7777:o} "
    + (f"-> {m.linkname}" if m.issym() else f"{int(m.mtime)} {archive.extractfile(m).read().decode()}")
    for m in archive if not m.isdir()), indent=2))'
}
# view_exported VOLUME
view_exported() { m1 volume export "$1" - | describe_archive; }
# view_mounted HOST SERVICE: what its container has in /data.
view_mounted() { warren_on "$1" service exec "$2" -- busybox tar -C /data -c . </dev/null | describe_archive; }

# served_certificate HOST NAME
served_certificate() {
  on "$1" timeout 5 openssl s_client -connect "$floating_address:443" -servername "$2" </dev/null 2>/dev/null |
    openssl x509
}

# view_https HOST: the page and the certificate that each name has at the floating address. The certificates expire, so
# they are compared and not verified.
view_https() {
  local name page fingerprint names=(acme.example.com own.example.com)
  if is_at_least 0.4.0; then names+=(nas.lan); fi
  for name in "${names[@]}"; do
    page=$(on "$1" curl -fsSk --noproxy '*' -m 2 --resolve "$name:443:$floating_address" "https://$name/") &&
      fingerprint=$(served_certificate "$1" "$name" | openssl x509 -noout -fingerprint -sha256) || exit 1
    jq -n --arg name "$name" --arg page "$page" --arg sha256 "${fingerprint#*=}" '{($name): {$page, $sha256}}'
  done | jq -s add
}
