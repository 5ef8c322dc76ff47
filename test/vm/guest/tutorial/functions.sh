# shellcheck shell=bash
# The tutorial's server, and its reader's shell.

become_server1() {
  echo server1 >/etc/hostname
  hostname server1
  printf '127.0.0.1 localhost\n127.0.1.1 server1\n192.168.78.1 outside\n' >/etc/hosts
  mkdir -p /etc/containerd/certs.d/docker.io
  echo 'server = "http://outside:5000"' >/etc/containerd/certs.d/docker.io/hosts.toml
  cp /srv/warren_*.deb ~
  echo ~ >/run/vm-test.directory
}

# typed SCRIPT: runs it in the directory where the script before it ended.
typed() { bash -eo pipefail -c 'cd "$(cat "$0")"; eval "$1"; pwd >"$0"' /run/vm-test.directory "$1"; }
# save_as FILE TEXT
save_as() { echo "$2" >"$(</run/vm-test.directory)/$1"; }

# Prints the memory of each kind of process in MiB. The proportional set size counts a shared page once in all, and
# includes the programs' code, which the kernel can drop; the anonymous part cannot be dropped.
print_memory() {
  local process kind
  for process in /proc/[0-9]*; do
    case $(cat "$process/cgroup" 2>/dev/null) in
      */warren.service) kind='the daemon and its helpers' ;;
      */containerd.service) kind="containerd.service: $(cat "$process/comm")" ;;
      0::/warren/*) kind=containers ;;
      *) continue ;;
    esac
    awk -v kind="$kind" '/^Pss:/ { all = $2 } /^Pss_Anon:/ { print kind "\t" all "\t" $2 }' "$process/smaps_rollup"
  done 2>/dev/null | awk -F '\t' '
    { count[$1]++; all[$1] += $2 / 1024; anonymous[$1] += $3 / 1024 }
    END { for (k in all) printf "%s (%d): %.0f MiB, %.0f anonymous\n", k, count[k], all[k], anonymous[k] }' | sort
  awk '/^MemTotal/ { total = $2 } /^MemAvailable/ { printf "the machine uses %.0f MiB\n", (total - $2) / 1024 }' \
    /proc/meminfo
}
