# shellcheck shell=bash
# The VM, as the host sees it. run.sh sources this file in a new network namespace.
: "${base:?the directory of the base disk}" "${work:?the directory of this run}"
address=192.168.78.2 qemu='' second_qemu='' number=0 hostname=vm

# vm COMMAND...: runs a command in the VM as root.
vm() {
  timeout --foreground "${VM_COMMAND_TIMEOUT:-900}" ssh -n -F none -i "$base/key" -o BatchMode=yes -o LogLevel=ERROR \
    -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o ConnectTimeout=30 -o ServerAliveInterval=30 \
    -o KexAlgorithms=curve25519-sha256 "root@$address" "${*@Q}"
}
# guest FUNCTION ARGUMENT...: runs a function of guest/functions.sh in the VM.
guest() { vm bash /srv/test/guest/functions.sh "$@"; }

# vm_create DIRECTORY: makes the network and the disks. The VM sees DIRECTORY at /srv, read-only.
vm_create() {
  ip link set lo up
  ip link add lan up type bridge
  ip address add 192.168.78.1/24 dev lan
  ip route add 192.168.80.0/24 via $address
  for tap in tap0 tap1; do ip tuntap add dev $tap mode tap && ip link set $tap up master lan; done
  cp --sparse=always --reflink=auto "$base/disk" "$work/disk"
  mke2fs -q -t ext4 -d "$1" "$work/files.disk" "$(($(du -sm --apparent-size "$1" | cut -f1) * 2 + 64))M" >/dev/null
}

vm_boot() {
  local machine=(qemu-system-x86_64) tty=ttyS0
  if [ "${architecture:-}" = arm64 ]; then machine=(qemu-system-aarch64 -M virt -cpu cortex-a76) tty=ttyAMA0; fi
  # With counted_time, a busy VM's clock advances by 2 ns for each instruction, however long the host takes for it.
  [ -z "${counted_time:-}" ] || machine+=(-icount 'shift=1,sleep=on')
  # The parent-death signal ends QEMU even if this script is killed.
  setpriv --pdeathsig KILL "${machine[@]}" -accel tcg -m 2048 -nodefaults -display none \
    -chardev "file,id=console,path=$work/console.log,append=on" -serial chardev:console \
    -kernel "$base/kernel" -initrd "$base/initrd" \
    -append "root=/dev/vda rw console=$tty quiet systemd.show_status=true mitigations=off systemd.hostname=$hostname" \
    -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" \
    -drive "file=$work/files.disk,format=raw,if=virtio,readonly=on" \
    -netdev "tap,id=net,ifname=tap$number,script=no,downscript=no" -device "virtio-net-pci,netdev=net,romfile=,mac=52:54:00:00:00:0$number" \
    -device virtio-rng-pci </dev/null >>"$work/qemu.log" 2>&1 &
  qemu=$!
  vm_await_boot ''
}

# Replaces the VM with one that nothing has run on.
vm_boot_fresh() {
  vm_power_off
  cp --sparse=always --reflink=auto "$base/disk" "$work/disk" && vm_boot
}

# unprivileged COMMAND...: runs one of these functions, or a step, for the LXC container in the VM.
unprivileged() { address=192.168.80.2 "$@"; }

# second COMMAND...: runs one of these functions for the second VM.
second() { address=192.168.78.3 work=$work/second number=1 hostname=second qemu=$second_qemu "$@"; }

# A fresh disk with another address. It does not know the name of the first VM.
second_boot() {
  local first=$qemu status=0
  rm -rf "${work:?}/second"
  mkdir "$work/second"
  cp --sparse=always --reflink=auto "$base/disk" "$work/second/disk"
  ln "$work/files.disk" "$work/second"
  debugfs -R 'cat /etc/systemd/network/vm.network' "$base/disk" | sed 's/78\.2\//78.3\//' >"$work/second/network"
  printf '127.0.0.1 localhost second\n' >"$work/second/hosts"
  printf '%s\n' 'cd /etc' 'rm hosts' 'rm hostname' "write $work/second/hosts hosts" 'cd systemd/network' 'rm vm.network' \
    "write $work/second/network vm.network" | debugfs -w -f - "$work/second/disk"
  address=192.168.78.3 work=$work/second number=1 hostname=second vm_boot || status=$?
  second_qemu=$qemu qemu=$first
  return $status
}
second_power_off() { second vm_power_off && second_qemu=''; }

boot_id() { vm cat /proc/sys/kernel/random/boot_id; }

# vm_await_boot ID: waits until SSH answers from a boot other than this one.
vm_await_boot() {
  local id deadline=$((SECONDS + 900))
  until id=$(boot_id 2>/dev/null) && [ "$id" != "$1" ]; do
    if ! kill -0 "$qemu" || [ $SECONDS -ge $deadline ]; then
      tail -n 10 "$work/qemu.log" "$work/console.log"
      return 1
    fi
    sleep 1
  done
}

vm_reboot() {
  local id
  id=$(boot_id) || return
  # The shutdown can close the connection before the command returns.
  vm systemctl reboot || true
  vm_await_boot "$id"
}

# Cuts the power: the VM loses its page cache and keeps what reached its disk.
vm_power_off() {
  [ -n "$qemu" ] || return 0
  { kill -KILL "$qemu" && wait "$qemu"; } 2>/dev/null || true
  qemu=''
}

# port_answers [PORT]: requests a published port from outside the VM until it answers.
port_answers() {
  curl --silent --show-error --fail --noproxy '*' --max-time 10 --retry 120 --retry-delay 1 --retry-all-errors \
    --retry-max-time 300 "http://$address:${1:-8088}/" | grep 'Hello from Warren'
}
