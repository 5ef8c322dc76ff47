# shellcheck shell=bash disable=SC2016,SC2034
# A made-up GPU with a device file, a mount, a variable, a group and a hook. The scenario devices-docker gives it
# to real Docker too.

# cdi_file DRIVER_VERSION: prints its description.
cdi_file() {
  cat <<END
cdiVersion: 0.7.0
kind: nvidia.com/gpu
devices:
  - {name: "0", containerEdits: {deviceNodes: [{path: /dev/card0, hostPath: /run/gpu/card0}]}}
  - {name: all, containerEdits: {deviceNodes: [{path: /dev/card0, hostPath: /run/gpu/card0}]}}
containerEdits:
  env: [DRIVER=$1]
  additionalGids: [44]
  mounts: [{hostPath: /run/gpu/library, containerPath: /usr/lib/libgpu, options: [ro, nosuid, nodev, bind]}]
  hooks:
    - hookName: createContainer
      path: /bin/sh
      args: [sh, -c, 'echo "\$WORD" >>dev/hook']
      env: [WORD=hooked]
END
}
# Installs the description from standard input. The device is the kernel's tun, which a container may not open unasked.
INSTALL_GPU='mkdir -p /run/gpu /run/cdi && cat >/run/cdi/gpu.yaml && echo library >/run/gpu/library &&
  { [ -e /run/gpu/card0 ] || mknod -m 660 /run/gpu/card0 c 10 200; }'
# A script for a container of the user www, and its output up to the driver's version.
PROBE_GPU=': <>/dev/card0 && busybox stat -c "%t:%T %u:%g" /dev/card0
  cat /usr/lib/libgpu /dev/hook; id -G; echo $DRIVER'
SEEN_GPU='a:c8 33:33 library hooked 33 44'
