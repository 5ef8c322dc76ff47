import ClusterModel
import Restic

extension DoctorRules {
  /// The free space below which images cannot be unpacked and the Raft log cannot be compacted.
  private static let leastFree: Int64 = 256 << 20
  private static let comfortablyFree: Int64 = 2 << 30
  /// 2026-01-01. A clock that shows an earlier time is certainly wrong.
  private static let earliest: Int64 = 1_767_225_600

  static func port(_ port: DoctorFacts.Port) -> DoctorCheck {
    let name = "port \(port.number)"
    guard let holder = port.holder else { return .ok(name, "free (\(port.use))") }
    // A running Warren daemon holds its own ports, which is no conflict.
    if holder.hasPrefix("warren ") { return .ok(name, "used by \(holder) (\(port.use))") }
    return .warning(
      name, "used by \(holder) (\(port.use))", fix: "stop that program, or choose another address with --metrics-addr")
  }

  static func kernelLimits(_ facts: DoctorFacts) -> DoctorCheck {
    let name = "kernel limits"
    let near = facts.kernelLimits.filter(\.isNear)
    if near.isEmpty { return .ok(name, "none is near") }
    let uses = near.map { "\($0.used) of \($0.limit) \($0.subject)" }
    let fixes = near.map { limit in
      guard let setting = limit.setting else {
        return "start the daemon with a higher 'ulimit -n', or with LimitNOFILE=1048576 in its systemd unit"
      }
      return "echo \(setting)=\(limit.limit * 4) >>/etc/sysctl.d/90-warren.conf && sysctl --system"
    }
    return .warning(name, "in use: \(uses.joined(separator: ", "))", fix: fixes.joined(separator: "; "))
  }

  static func disk(_ facts: DoctorFacts) -> DoctorCheck {
    guard let disk = facts.disk else {
      return .failure(
        "disk", "the data directory's file system cannot be read", fix: "check the path given with --data-dir")
    }
    let free = "\(ByteCount.text(disk.freeBytes)) free at \(disk.path)"
    if disk.isStalled {
      return .failure(
        "disk", "\(disk.path) finishes no write", fix: "see 'dmesg', and check the disk or its storage server")
    }
    if disk.isReadOnly {
      return .failure("disk", "\(disk.path) is read-only", fix: "mount it writable, or choose another with --data-dir")
    }
    if disk.freeBytes < leastFree {
      return .failure("disk", free, fix: "free some space; 'warren df' shows what takes it")
    }
    if let files = disk.freeFiles, files < 10_000 {
      return .failure(
        "disk", "only \(files) more files fit at \(disk.path)",
        fix: "remove files; 'warren df' shows what has them")
    }
    if disk.freeBytes < comfortablyFree {
      return .warning("disk", free, fix: "2 GiB or more leaves room for images and logs")
    }
    return .ok("disk", free)
  }

  static func backups(_ facts: DoctorFacts) -> DoctorCheck {
    guard facts.tools.contains("restic") else {
      return program("restic", for: "backups", otherwise: "this node cannot make backups", facts)
    }
    if let version = facts.outdatedRestic {
      return .warning(
        "backups", "restic \(version) is too old; this node cannot make backups", fix: Restic.upgradeAdvice)
    }
    return .ok(
      "backups",
      facts.tools.contains("ssh")
        ? "restic and ssh are installed" : "restic is installed; SFTP would also need openssh-client")
  }

  static func clock(_ facts: DoctorFacts) -> DoctorCheck {
    guard facts.clock.now >= earliest else {
      return .failure(
        "time", "the clock is wrong: it shows a time before 2026",
        fix: "set it, then keep it right with chrony or systemd-timesyncd")
    }
    guard facts.clock.survivesBoot else {
      return .warning(
        "time", "the machine has no hardware clock, so certificates fail after a boot until the time is set",
        fix: "apt-get install fake-hwclock (or systemd-timesyncd), which restores the last time; or fit a clock module")
    }
    switch facts.clock.isSynchronised {
    case true?: return .ok("time", "synchronised")
    case false?:
      return .warning(
        "time", "the clock is not synchronised",
        fix: "apt-get install chrony (or systemd-timesyncd); certificates depend on the time")
    case nil:
      return .warning(
        "time", "the kernel does not say whether the clock is synchronised",
        fix: "check with 'timedatectl' or 'chronyc tracking'")
    }
  }
}
