extension DoctorRules {
  /// Adapts the checks for a node inside an unprivileged LXC or Incus container, where kernel and clock problems can be
  /// fixed only on the host.
  static func checks(_ checks: [DoctorCheck], inGuest guest: DoctorFacts.Guest, _ facts: DoctorFacts) -> [DoctorCheck] {
    let ofHost = ["overlayfs", "namespaces", "bridge and veth", "seccomp", "cgroups", "kernel limits", "time"]
    let nesting = nesting(guest)
    let adapted = checks.map { check in
      if check.name == "WireGuard" { return wireGuard(inGuest: guest, facts) ?? check }
      var check = check
      if check.outcome != .ok, ofHost.contains(check.name) { check.fix = "on the host of this container: \(check.fix)" }
      // If LXC forbids nested containers, the overlayfs test fails even though the kernel may support overlayfs.
      if check.outcome != .ok, check.name == "overlayfs", nesting.outcome == .failure { check.fix = nesting.fix }
      return check
    }
    return [nesting] + adapted
  }

  private static func nesting(_ guest: DoctorFacts.Guest) -> DoctorCheck {
    let name = "nesting"
    switch guest.nesting {
    case .works:
      return .ok(name, "an unprivileged container with \(guest.idCount) ids; higher ids in images and volumes fail")
    case .untried(let words): return .warning(name, "not tried: \(words)", fix: "run 'warren doctor' as root")
    case .fails:
      return .failure(
        name, "this unprivileged container may not mount what containers need",
        fix: "on its host, set nesting=1 (Proxmox) or security.nesting=true (Incus), and restart it")
    }
  }

  /// Returns a warning if the guest lacks both kernel WireGuard and the TUN device that wireguard-go needs.
  private static func wireGuard(inGuest guest: DoctorFacts.Guest, _ facts: DoctorFacts) -> DoctorCheck? {
    guard case .fails = facts.kernelWireGuard, !guest.hasTunDevice else { return nil }
    return .warning(
      "WireGuard", "this container has neither the kernel's nor /dev/net/tun; a cluster of several nodes needs one",
      fix: "on the host of this container: modprobe wireguard")
  }
}
