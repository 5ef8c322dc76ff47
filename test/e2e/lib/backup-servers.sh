# shellcheck shell=bash disable=SC2154
# Servers for backups, on a host of the fleet. They keep their files in $FLEET/s3 and
# $FLEET/sftp, which outlive any host. Starting one again serves the same files with the same keys.
use fleet programs

# backup_password: writes $FLEET/password.
backup_password() { echo 'correct horse battery staple' >"$FLEET/password"; }

# quick_repository DIRECTORY: an empty destination with that password, in which each run of restic saves half a second.
quick_repository() { "$E2E/helpers/quick-repository.py" "$1" "$FLEET/password"; }

# s3_up HOST: serves s3:http://HOST:9000/bucket, with the keys in $FLEET/s3.env.
s3_up() {
  local rclone
  rclone=$(program rclone) || return 1
  mkdir -p "$FLEET/s3/bucket"
  printf '%s\n' AWS_ACCESS_KEY_ID=test-id AWS_SECRET_ACCESS_KEY=test-secret-key >"$FLEET/s3.env"
  server_up "$1" 9000 "$rclone" --config /dev/null serve s3 --addr :9000 --auth-key test-id,test-secret-key "$FLEET/s3"
}
s3_down() { server_down "$1" 9000; }

# sftp_up HOST: serves sftp://root@HOST:2222/$FLEET/sftp, for --ssh-key $FLEET/ssh/key and
# --known-hosts $FLEET/ssh/known_hosts.
sftp_up() {
  local sshd key keys=$FLEET/ssh
  sshd=$(program sshd) || return 1
  mkdir -p "$keys" "$FLEET/sftp"
  for key in key host; do [ -f "$keys/$key" ] || ssh-keygen -q -t ed25519 -N '' -f "$keys/$key"; done
  echo "[$1]:2222 $(cat "$keys/host.pub")" >"$keys/known_hosts"
  printf '%s\n' 'Port 2222' "HostKey $keys/host" "AuthorizedKeysFile $keys/key.pub" 'StrictModes no' 'PidFile none' \
    'PasswordAuthentication no' 'Subsystem sftp internal-sftp' 'ForceCommand internal-sftp' >"$keys/sshd_config"
  # The package is only unpacked, so this host gets the user and the directory that installing it would make.
  printf '%s\n' 'root:*:0:0::/root:/bin/sh' 'sshd:*:990:65534::/run/sshd:/bin/false' >"$keys/passwd"
  on "$1" mount --bind "$keys/passwd" /etc/passwd && on "$1" mkdir -p /run/sshd &&
    server_up "$1" 2222 "$sshd" -D -e -f "$keys/sshd_config"
}
sftp_down() { server_down "$1" 2222; }

# server_up HOST PORT COMMAND...
server_up() {
  # shellcheck disable=SC2016 # for the inner shell
  on "$1" setsid sh -c 'echo $$ >"$0" && exec "$@"' "$FLEET/server-$2.pid" "${@:3}" </dev/null \
    >>"$log/server-$2.log" 2>&1 &
  disown
  eventually 30 server_listeners "$1" "$2" 1 || { cat "$log/server-$2.log" && return 1; }
}
server_down() { on "$1" kill -9 "$(cat "$FLEET/server-$2.pid")" && eventually 10 server_listeners "$1" "$2" 0; }
server_listeners() { equal "$(on "$1" ss -Hltn "sport = $2" | head -1 | wc -l)" "$3"; }

# use_current_restic HOST: until it reboots, it has the current restic in place of the distribution's.
use_current_restic() {
  local restic
  restic=$(debian_package restic sid) &&
    on "$1" mount --bind "$restic/usr/bin/restic" /usr/bin/restic
}
# Lazily, because the daemon may be running restic just then.
use_packaged_restic() { on "$1" umount --lazy /usr/bin/restic; }

# use_current_ssh HOST: the same for the OpenSSH client. It finds its libraries by its own path, so a script calls it.
use_current_ssh() {
  local ssh version
  ssh=$(program ssh) || return 1
  printf '#!/bin/sh\nexec "%s" "$@"\n' "$ssh" | install /dev/stdin "$FLEET/ssh-$1"
  on "$1" mount --bind "$FLEET/ssh-$1" /usr/bin/ssh && version=$(on "$1" ssh -V 2>&1) &&
    [ "$version" != "$(ssh -V 2>&1)" ]
}

# These also need probes.sh.
# backup_is NAME STATE [PATTERN]: `backup list` shows that state, for a reason that matches.
backup_is() {
  api backup list -o json | jq -c --arg name "$1" '.[].entries[] | select(.name == $name)' | tee /dev/stderr |
    jq -se --arg state "$2" --arg pattern "${3:-}" 'any(.state == $state and (.reason // "" | test($pattern)))'
}
# backup_conditions KINDS: exactly these.
backup_conditions() {
  local status
  status=$(api status -o json || true)
  [ -n "$status" ] &&
    equal "$(jq -r '[.conditions[]?.kind] | unique[] | select(startswith("backup"))' <<<"$status" | xargs)" "$1"
}
# restic_alone DIRECTORY ARGUMENTS...: with the owner's password.
restic_alone() { restic --no-cache --no-lock --password-file "$FLEET/password" -r "$@"; }
snapshot_files() { equal "$(find "$1/snapshots" -type f | wc -l)" "$2"; }
# flip_byte REPOSITORY: changes one byte of its largest pack.
flip_byte() {
  local size pack
  read -r size pack < <(find "$1/data" -type f -printf '%s %p\n' | sort -n | tail -1) && flip_at "$pack" $((size / 2))
}
# flip_blob REPOSITORY SHA256: changes one byte of the blob of a small file with these contents.
flip_blob() {
  local index pack offset
  read -r pack offset < <(for index in "$1"/index/*; do restic_alone "$1" cat index "${index##*/}"; done |
    jq -r --arg id "$2" '.packs[] | .id as $pack | .blobs[] | select(.id == $id) | "\($pack) \(.offset + 20)"') &&
    flip_at "$1/data/${pack:0:2}/$pack" "$offset"
}
# flip_at FILE OFFSET: changes one byte, and keeps the time of modification.
flip_at() {
  python3 -c 'import os, sys
status = os.stat(sys.argv[1])
with open(sys.argv[1], "r+b") as file:
    byte = os.pread(file.fileno(), 1, int(sys.argv[2]))
    os.pwrite(file.fileno(), bytes([byte[0] ^ 1]), int(sys.argv[2]))
os.utime(sys.argv[1], ns=(status.st_atime_ns, status.st_mtime_ns))' "$@"
}
# has_gaps KINDS: exactly these.
has_gaps() { equal "$(api status -o json | jq -r '[.gaps[]?.kind] | unique | join(" ")')" "$1"; }
# has_no_drill: nothing of a drill's copy is left, in the store or on the disk of $API.
has_no_drill() {
  local noun
  for noun in service volume network; do lacks drill- api $noun list -o json || return 1; done
  finds_nothing on "$API" grep -rl --include name --include record.json drill- /var/lib/warren/volumes
}
# shop_sql STATEMENT: runs it in the PostgreSQL of the stack shop.
shop_sql() { api service exec --timeout 30s shop_db -- psql -U postgres -qAtc "$1" </dev/null; }
