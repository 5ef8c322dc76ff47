services:
  a:
    image: box:1
    privileged: true
    cap_add: [NET_ADMIN, cap_sys_time]
    cap_drop: [MKNOD]
    devices:
      [/dev/fuse, "/dev/ttyUSB0:/dev/modem", "/dev/sda:/dev/xvda:r", {source: /dev/kvm, target: /kvm, permissions: rw}]
    device_cgroup_rules: ["c 189:* rmw"]
    security_opt: ["no-new-privileges:false", "seccomp:unconfined", apparmor=custom, systempaths=unconfined]
    sysctls: {net.core.somaxconn: 1024}
    pid: host
    ipc: host
  b:
    image: box:1
    security_opt: [no-new-privileges, "label:disable"]
    sysctls: [net.ipv4.ip_forward=1]
    ipc: shareable
