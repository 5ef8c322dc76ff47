import ClusterModel

/// Turns the facts about a machine into checks.
enum DoctorRules {
  static func checks(_ facts: DoctorFacts) -> [DoctorCheck] {
    let general = generalChecks(facts)
    return facts.guest.map { checks(general, inGuest: $0, facts) } ?? general
  }

  /// Returns the checks for a manager that runs no containers. Such a manager needs WireGuard only to relay traffic
  /// between workers.
  static func managerOnlyChecks(_ facts: DoctorFacts) -> [DoctorCheck] {
    let relay = [wireGuard(facts)] + (facts.meshFilters.isEmpty ? [] : [mesh(facts)])
    return [clusterPorts(facts)] + relay + [backups(facts), lego(facts)] + facts.ports.map(port)
      + [disk(facts), clock(facts)]
  }

  private static func lego(_ facts: DoctorFacts) -> DoctorCheck {
    program("lego", for: "certificates", otherwise: "a manager needs it to order HTTPS certificates", facts)
  }

  private static func generalChecks(_ facts: DoctorFacts) -> [DoctorCheck] {
    [
      root(facts),
      trial("overlayfs", facts.overlay, fix: "load it with 'modprobe overlay', or use a kernel that has it"),
      namespaces(facts),
      trial(
        "bridge and veth", facts.links, fix: "load them with 'modprobe bridge veth', or use a kernel that has them"),
      trial("nftables", facts.packetRules, fix: "install nftables, and use a kernel with nf_tables, NAT and numgen"),
      seccomp(facts), cgroups(facts),
      containerd(facts), runtime(facts), tools(facts), forwarding(facts), firewall(facts),
      clusterPorts(facts), secondPorts(facts), subnet(facts), clusterRange(facts), wireGuard(facts), mesh(facts),
      names(facts), backups(facts),
      program("rsync", for: "standbys", otherwise: "this node cannot send or keep standby copies", facts),
      lego(facts), floatingAddress(facts),
    ] + facts.ports.map(port) + [kernelLimits(facts), disk(facts), clock(facts)]
  }

  private static func trial(_ name: String, _ trial: DoctorFacts.Trial, fix: String) -> DoctorCheck {
    switch trial {
    case .works(let words): .ok(name, words.isEmpty ? "works" : words)
    case .fails(let words): .failure(name, words, fix: fix)
    case .untried(let words): .warning(name, "not tried: \(words)", fix: "run 'warren doctor' as root")
    }
  }

  private static func root(_ facts: DoctorFacts) -> DoctorCheck {
    facts.isRoot
      ? .ok("root", "runs as root")
      : .failure("root", "does not run as root", fix: "run warren as root, for example with sudo or its systemd unit")
  }

  private static func namespaces(_ facts: DoctorFacts) -> DoctorCheck {
    let missing = ["ipc", "mnt", "net", "pid", "uts"].filter { !facts.namespaces.contains($0) }
    guard missing.isEmpty else {
      return .failure(
        "namespaces", "the kernel (\(facts.kernel)) lacks: \(missing.joined(separator: ", "))",
        fix: "use a kernel that has them")
    }
    return .ok("namespaces", "kernel \(facts.kernel)")
  }

  private static func seccomp(_ facts: DoctorFacts) -> DoctorCheck {
    facts.hasSeccomp
      ? .ok("seccomp", "available")
      : .failure(
        "seccomp", "the kernel has no seccomp filters, which containers are run with",
        fix: "use a kernel with CONFIG_SECCOMP_FILTER")
  }

  private static func cgroups(_ facts: DoctorFacts) -> DoctorCheck {
    let cgroups = facts.cgroups
    guard cgroups.version > 0 else {
      return .failure("cgroups", "none are mounted on /sys/fs/cgroup", fix: "mount them; systemd does so at boot")
    }
    guard cgroups.missing.isEmpty else {
      return .warning(
        "cgroups", "v\(cgroups.version); containers run without \(cgroups.missing.names)", fix: cgroups.missing.cure)
    }
    return .ok("cgroups", "v\(cgroups.version)\(cgroups.isHybrid ? " (hybrid)" : "") with cpu, memory, pids")
  }

  private static func containerd(_ facts: DoctorFacts) -> DoctorCheck {
    let containerd = facts.containerd
    switch containerd.answer {
    case .works(let version):
      guard isAtLeast(1, 6, version) else {
        return .failure(
          "containerd", "\(containerd.socket) answers: \(version)", fix: "install containerd 1.6 or newer")
      }
      return .ok("containerd", "\(version) on \(containerd.socket)")
    case .fails(let words), .untried(let words):
      guard let binary = containerd.binary else {
        return .failure(
          "containerd", "not installed, and \(containerd.socket): \(words)", fix: "apt-get install containerd")
      }
      if containerd.isOwn {
        return .warning(
          "containerd", "this node's own containerd does not answer; \(containerd.socket): \(words)",
          fix: "start the node with 'systemctl start warren'; if it runs, see containerd.log beside the socket")
      }
      return .warning(
        "containerd", "\(containerd.socket): \(words); \(binary) is installed",
        fix: "start it with 'systemctl start containerd'; a new node starts one of its own")
    }
  }

  /// Compares a version such as `1.6.20~ds1` or `v2.1.4`. A version that cannot be parsed counts as new enough.
  static func isAtLeast(_ major: Int, _ minor: Int, _ version: String) -> Bool {
    let numbers = version.drop { !$0.isNumber }.split(separator: ".").prefix(2).compactMap {
      Int($0.prefix { $0.isNumber })
    }
    guard numbers.count == 2 else { return true }
    return (numbers[0], numbers[1]) >= (major, minor)
  }

  private static func runtime(_ facts: DoctorFacts) -> DoctorCheck {
    facts.hasRunc
      ? .ok("runtime", "runc")
      : .failure("runtime", "runc is not installed, and Warren uses no other runtime", fix: "apt-get install runc")
  }

  private static func tools(_ facts: DoctorFacts) -> DoctorCheck {
    let packages = ["ip": "iproute2", "nft": "nftables", "nsenter": "util-linux", "setsid": "util-linux"]
    let missing = packages.keys.filter { !facts.tools.contains($0) }.sorted()
    guard missing.isEmpty else {
      return .failure(
        "programs", "not installed: \(missing.joined(separator: ", "))",
        fix: "apt-get install \(missing.compactMap { packages[$0] }.joined(separator: " "))")
    }
    guard facts.tools.contains("conntrack") else {
      return .warning(
        "programs", "not installed: conntrack; UDP clients may stay with a container that is gone",
        fix: "apt-get install conntrack")
    }
    return .ok("programs", facts.tools.sorted().joined(separator: ", "))
  }
}
