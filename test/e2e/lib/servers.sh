# shellcheck shell=bash disable=SC2016,SC2154
# Makes fleet machines look like fresh Debian servers: a real sshd, dpkg and apt on their own copy of the system, and a
# stand-in for systemd. The user "me" has sudo. The fleet needs a machine named laptop.
use fleet programs

keys=$MACHINE/keys

# server HOST: its sshd forwards nothing, and its login script prints a line, as many do.
server() {
  local sshd sudo directory layers=$FLEET/$FABRIC-$1/layers
  sshd=$(program sshd) && sudo=$(program sudo) || return 1
  if [ ! -d "$keys" ]; then
    mkdir "$keys"
    ssh-keygen -q -t ed25519 -N '' -f "$keys/host" && ssh-keygen -q -t ed25519 -N '' -f "$keys/user"
  fi
  for directory in usr etc var/lib/dpkg var/cache var/log home; do
    mkdir -p "$layers/$directory"/{upper,work}
    on "$1" mount -t overlay overlay "/$directory" \
      -o "lowerdir=/$directory,upperdir=$layers/$directory/upper,workdir=$layers/$directory/work" || return 1
  done
  on "$1" mount --bind "$FLEET/hosts" /etc/hosts
  on "$1" bash -es "$E2E/helpers/systemctl.py" "$keys" "$sudo" <<'END' || return 1
mount -t tmpfs tmpfs /var/lib/apt
# An overlay shows the host's own files again, without the mounts that hid its installed Warren.
rm -rf /etc/warren /etc/systemd/system/{,*.wants/}warren.service* /var/cache/warren /var/lib/dpkg/info/warren.* \
  /usr/{,local/}lib/{systemd/system/warren.service,sysusers.d/warren.conf}
for file in /usr/{,local/}bin/warren; do [ "$file" -ef "$BINARY_UNDER_TEST" ] || rm -f "$file"; done
sed -i '/^warren:/d' /etc/group /etc/gshadow
sed -i '/^Package: warren$/,/^$/d' /var/lib/dpkg/status
rm -rf /etc/apt/sources.list /etc/apt/sources.list.d /usr/sbin/policy-rc.d /var/lib/dpkg/triggers/File
mkdir -p /var/lib/apt/lists/partial /run/sshd /run/systemd/system /etc/ssh /etc/sudoers.d /usr/libexec /home/me
install "$1" /usr/bin/systemctl
echo '#!/bin/sh
exec systemctl "$@"' | install /dev/stdin /usr/bin/deb-systemd-invoke
cp -r "${3%/bin/sudo}/libexec/sudo" /usr/libexec && install -m 4755 "$3" /usr/bin/sudo
printf 'Defaults !pam_session,!pam_acct_mgmt,!pam_setcred\nme ALL=(ALL) NOPASSWD: ALL\n' >/etc/sudoers
chmod 440 /etc/sudoers
sed -i '/^\(me\|sshd\):/d' /etc/passwd
printf 'me:*:4242:65534::/home/me:/bin/bash\nsshd:*:990:65534::/run/sshd:/bin/false\n' >>/etc/passwd
echo 'echo Welcome' >/home/me/.bashrc
install -m 644 "$2/user.pub" /etc/ssh/keys
printf '%s\n' "HostKey $2/host" 'AuthorizedKeysFile /etc/ssh/keys' 'StrictModes no' 'DisableForwarding yes' \
  'PasswordAuthentication no' 'PidFile none' 'Subsystem sftp internal-sftp' >/etc/ssh/sshd_config
END
  on "$1" "$sshd" -E "$log/$1.sshd"
}

# Its ssh has a configuration of its own.
laptop_up() {
  mkdir -p "$MACHINE/laptop/bin"
  printf '%s\n' "IdentityFile $keys/user" 'StrictHostKeyChecking no' 'UserKnownHostsFile /dev/null' 'LogLevel ERROR' \
    'KexAlgorithms curve25519-sha256' >"$MACHINE/laptop/config"
  printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v ssh)" "$MACHINE/laptop/config" >"$MACHINE/laptop/bin/ssh"
  printf '#!/bin/sh\nPATH=%s exec buildah --root %s --runroot %s --storage-driver vfs "$@"\n' \
    "$PATH" "$MACHINE/laptop/store" "$MACHINE/laptop/run" >"$MACHINE/laptop/bin/buildah"
  chmod +x "$MACHINE"/laptop/bin/*
}
laptop() { on laptop env "PATH=$MACHINE/laptop/bin" "HOME=$MACHINE/laptop" "$WARREN" "$@"; }
