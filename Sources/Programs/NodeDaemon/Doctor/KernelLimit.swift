import Foundation
import HostNetwork

/// A kernel limit on a resource that containers consume, with the current usage.
struct KernelLimit: Sendable, Equatable {
  /// The plural name of the counted resource.
  var subject: String
  var used: Int
  var limit: Int
  /// The sysctl that sets the limit. Nil for a process's limit of open files.
  var setting: String?

  var isNear: Bool { used >= limit - limit / 5 }

  /// Reads the limits that are visible to this process. A container hides some of them.
  static func all() -> [KernelLimit] {
    let processes = names(in: "/proc").filter { Int($0) != nil }.map { "/proc/\($0)" }
    // The thread and neighbour counts cover the whole machine. The fourth field of loadavg is "RUNNABLE/ALL".
    let threads = fields(of: "/proc/loadavg").dropFirst(3).first?.split(separator: "/").last.flatMap { Int($0) }
    let neighbours = KernelFile.text("/proc/net/stat/arp_cache").split(separator: "\n").dropFirst().first
      .flatMap { Int($0.prefix(while: \.isHexDigit), radix: 16) }
    let uses: [(subject: String, used: Int?, setting: String)] = [
      ("inotify instances of root", inotifyInstancesOfRoot(among: processes), "fs.inotify.max_user_instances"),
      ("neighbours", neighbours, "net.ipv4.neigh.default.gc_thresh3"),
      ("tracked connections", sysctl("net.netfilter.nf_conntrack_count"), "net.netfilter.nf_conntrack_max"),
      ("process ids", threads, "kernel.pid_max"),
      ("threads", threads, "kernel.threads-max"),
      ("open files", sysctl("fs.file-nr"), "fs.file-max"),
    ]
    return processes.compactMap(openFiles(ofDaemon:))
      + uses.compactMap { subject, used, setting in
        guard let used, let limit = sysctl(setting), limit > 0 else { return nil }
        return KernelLimit(subject: subject, used: used, limit: limit, setting: setting)
      }
  }

  /// Counts root's inotify instances. On cgroup v2, each container's shim uses one.
  private static func inotifyInstancesOfRoot(among processes: [String]) -> Int {
    let files = FileManager.default
    return processes.filter { row("Uid:", of: "\($0)/status") == 0 }.reduce(0) { sum, process in
      let targets = names(in: "\(process)/fd").map {
        try? files.destinationOfSymbolicLink(atPath: "\(process)/fd/\($0)")
      }
      return sum + targets.count { $0 == "anon_inode:inotify" }
    }
  }

  /// Returns the open-files limit of a Warren or containerd process, and nil for any other process.
  private static func openFiles(ofDaemon process: String) -> KernelLimit? {
    guard let name = fields(of: "\(process)/comm").first, ["warren", "containerd"].contains(name),
      let limit = row("Max open files", of: "\(process)/limits")
    else { return nil }
    return KernelLimit(subject: "open files of \(name)", used: names(in: "\(process)/fd").count, limit: limit)
  }

  private static func sysctl(_ name: String) -> Int? {
    fields(of: "/proc/sys/" + name.replacing(".", with: "/")).first.flatMap { Int($0) }
  }

  /// The first number on the line that starts with `label` in the file at `path`.
  private static func row(_ label: String, of path: String) -> Int? {
    let line = KernelFile.text(path).split(separator: "\n").first { $0.hasPrefix(label) }
    return line?.dropFirst(label.count).split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) }
  }

  private static func fields(of path: String) -> [Substring] {
    KernelFile.text(path).split(whereSeparator: \.isWhitespace)
  }

  private static func names(in directory: String) -> [String] {
    (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
  }
}
