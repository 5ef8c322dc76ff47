package import ClusterModel
import Glibc

/// Reads the resource usage of containers and the machine from kernel files. A disabled controller reads as 0.
///
/// https://docs.kernel.org/admin-guide/cgroup-v2.html, https://docs.kernel.org/admin-guide/cgroup-v1/ and proc(5).
package struct UsageReader: Sendable {
  private let namespace: String
  private let read: @Sendable (String) -> String

  package init(namespace: String) { self.init(namespace: namespace, read: { kernelText($0) }) }

  init(namespace: String, read: @escaping @Sendable (String) -> String) {
    (self.namespace, self.read) = (namespace, read)
  }

  /// - Parameter pid: a process in the container's network namespace, if the container has its own.
  /// - Returns: nil when the container's cgroup is gone.
  package func container(_ id: String, networkOf pid: Int?) -> ResourceUsage? {
    guard var usage = version2(id) ?? version1(id) else { return nil }
    // A row has the interface, the bytes received, seven more counters, and then the bytes sent.
    for fields in pid.map({ lines("/proc/\($0)/net/dev") }) ?? [] where fields.count == 17 && fields[0] != "lo" {
      usage.networkReceivedBytes += Int64(fields[1]) ?? 0
      usage.networkSentBytes += Int64(fields[9]) ?? 0
    }
    return usage
  }

  /// What the whole machine uses.
  package func machine() -> ResourceUsage {
    var usage = ResourceUsage()
    let ticks = lines("/proc/stat").first?.compactMap { Double($0) } ?? []
    // Sum user, nice, system, irq and softirq, and leave out idle, iowait and steal.
    if ticks.count > 6 {
      usage.cpuSeconds = [0, 1, 2, 5, 6].reduce(0) { $0 + ticks[$1] } / Double(sysconf(Int32(_SC_CLK_TCK)))
    }
    let memory = lines("/proc/meminfo")
    usage.memoryLimitBytes = Self.sum(after: "MemTotal", in: memory) * 1024
    usage.memoryBytes = usage.memoryLimitBytes - Self.sum(after: "MemAvailable", in: memory) * 1024
    // Only Ethernet and wireless interfaces count, because bridges, tunnels and VLANs would count the same bytes again.
    for fields in lines("/proc/net/dev")
    where fields.count == 17 && ["en", "eth", "wl", "ww"].contains(where: fields[0].hasPrefix)
      && !fields[0].contains(".")
    {
      usage.networkReceivedBytes &+= Int64(fields[1]) ?? 0
      usage.networkSentBytes &+= Int64(fields[9]) ?? 0
    }
    let paging = read("/proc/vmstat")
    usage.diskReadBytes = Self.counters(["pgpgin"], in: paging) * 1024
    usage.diskWrittenBytes = Self.counters(["pgpgout"], in: paging) * 1024
    return usage
  }

  private func version2(_ id: String) -> ResourceUsage? {
    let group = "/sys/fs/cgroup/\(namespace)/\(id)"
    let cpu = lines("\(group)/cpu.stat")
    if cpu.isEmpty { return nil }
    var usage = ResourceUsage()
    usage.cpuSeconds = Double(Self.sum(after: "usage_usec", in: cpu)) / 1e6
    usage.memoryBytes = number("\(group)/memory.current") ?? 0
    usage.memoryLimitBytes = number("\(group)/memory.max") ?? 0
    usage.throttledSeconds = Double(Self.sum(after: "throttled_usec", in: cpu)) / 1e6
    let memory = read("\(group)/memory.stat")
    usage.inactiveFileBytes = Self.counters(["inactive_file"], in: memory)
    usage.cacheBytes = usage.inactiveFileBytes + Self.counters(["active_file", "slab_reclaimable"], in: memory)
    usage.memoryKills = Int(Self.counters(["oom_kill"], in: read("\(group)/memory.events")))
    let disks = lines("\(group)/io.stat")
    (usage.diskReadBytes, usage.diskWrittenBytes) = (
      Self.sum(after: "rbytes", in: disks), Self.sum(after: "wbytes", in: disks)
    )
    usage.processes = Int(number("\(group)/pids.current") ?? 0)
    return usage
  }

  private func version1(_ id: String) -> ResourceUsage? {
    func path(_ file: String) -> String { "/sys/fs/cgroup/\(file.prefix { $0 != "." })/\(namespace)/\(id)/\(file)" }
    guard let nanoseconds = number(path("cpuacct.usage")) else { return nil }
    var usage = ResourceUsage()
    usage.cpuSeconds = Double(nanoseconds) / 1e9
    usage.memoryBytes = number(path("memory.usage_in_bytes")) ?? 0
    usage.throttledSeconds = Double(Self.counters(["throttled_time"], in: read(path("cpu.stat")))) / 1e9
    let memory = read(path("memory.stat"))
    usage.inactiveFileBytes = Self.counters(["total_inactive_file"], in: memory)
    usage.cacheBytes = usage.inactiveFileBytes + Self.counters(["total_active_file"], in: memory)
    usage.memoryKills = Int(Self.counters(["oom_kill"], in: read(path("memory.oom_control"))))
    // Without a limit, the file holds the largest multiple of the page size.
    usage.memoryLimitBytes = number(path("memory.limit_in_bytes")).flatMap { $0 < 1 << 62 ? $0 : nil } ?? 0
    let disks = lines(path("blkio.throttle.io_service_bytes_recursive"))
    (usage.diskReadBytes, usage.diskWrittenBytes) = (
      Self.sum(after: "Read", in: disks), Self.sum(after: "Write", in: disks)
    )
    usage.processes = Int(number(path("pids.current")) ?? 0)
    return usage
  }

  private func lines(_ path: String) -> [[String]] {
    read(path).utf8.split(separator: UInt8(ascii: "\n")).map { line in
      line.split(whereSeparator: " :=".utf8.contains).map { String(decoding: $0, as: UTF8.self) }
    }
  }

  /// Sums the counters `names` in a file of `name number` rows. Parses bytes, to avoid making a `String` per row.
  private static func counters(_ names: [String], in text: String) -> Int64 {
    Array(text.utf8).split(separator: UInt8(ascii: "\n")).reduce(0) { sum, row in
      let name = row.prefix { $0 != UInt8(ascii: " ") }
      guard names.contains(where: { $0.utf8.elementsEqual(name) }) else { return sum }
      return sum &+ (Int64(String(decoding: row.dropFirst(name.count + 1), as: UTF8.self)) ?? 0)
    }
  }

  private func number(_ path: String) -> Int64? { lines(path).first?.first.flatMap { Int64($0) } }

  private static func sum(after key: String, in lines: [[String]]) -> Int64 {
    lines.reduce(0) { $0 &+ ($1.drop { $0 != key }.dropFirst().first.flatMap { Int64($0) } ?? 0) }
  }
}
