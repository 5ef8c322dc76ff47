package import ClusterModel
import Foundation
import SwiftProtobuf

extension Containers {
  /// The processes of a container, sorted by pid. Blocks while reading /proc.
  package func processes(in id: String) async throws -> [TaskProcess] {
    let listed = try await client.unary("list the processes of the container \(id)", client.tasks.listPids) {
      $0.containerID = id
    }.processes
    let container = try await record(id)
    let files = LayeredFiles(try await mounts(of: container.snapshotKey, in: container.snapshotter))
    let names = ImageUsers(passwd: files.text("/etc/passwd")).namesByID
    let uptime = Duration.seconds(Double(kernelText("/proc/uptime").prefix { $0 != " " }) ?? 0)
    // Limit the number of processes and the length of their commands, because the list must fit into one message.
    let pids = listed.map(\.pid).sorted().prefix(10_000)
    let commandBytes = min(4096, (1 << 20) / max(1, pids.count))
    return pids.compactMap { pid in
      guard var process = TaskProcess(stat: kernelText("/proc/\(pid)/stat"), uptime: uptime) else { return nil }
      let ids = kernelText("/proc/\(pid)/status").split(separator: "\n").first { $0.hasPrefix("Uid:") }
      guard let uid = ids?.split(separator: "\t").dropFirst(2).first.flatMap({ UInt32($0) }) else { return nil }
      process.user = names[uid]?.clipped(toBytes: 32) ?? String(uid)
      let line = (try? FileHandle(forReadingAtPath: "/proc/\(pid)/cmdline")?.read(upToCount: commandBytes)) ?? Data()
      let arguments = line.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
      if !arguments.isEmpty { process.command = arguments.joined(separator: " ").clipped(toBytes: commandBytes) }
      return process
    }
  }

  /// The pids of the container's processes, from its cgroups. Blocks.
  package func pids(in id: String) -> Set<Int32> { ContainerCgroups(namespace: client.namespace).members(of: id) }

  /// Sends SIGSTOP to the container's processes. This bypasses containerd, to take effect at once.
  package func suspend(_ id: String) {
    for pid in pids(in: id) { Glibc.kill(pid, SIGSTOP) }
  }
}

extension TaskProcess {
  /// Parses proc_pid_stat(5); nil for a process that is gone. `command` is set to the process's name in brackets.
  init?(stat: String, uptime: Duration) {
    let bytes = Array(stat.utf8)
    guard let pid = Int32(stat.prefix { $0 != " " }), let open = bytes.firstIndex(of: UInt8(ascii: "(")),
      let close = bytes[open...].lastIndex(of: UInt8(ascii: ")"))
    else { return nil }
    let rest = String(decoding: bytes[(close + 1)...], as: UTF8.self).split(separator: " ")
    guard rest.count >= 22 else { return nil }
    func field(_ number: Int) -> Int64 { Int64(rest[number - 3]) ?? 0 }
    let tick = Duration.seconds(1) / sysconf(Int32(_SC_CLK_TCK))
    self.init(pid: pid)
    parentPID = Int32(clamping: field(4))
    cpuTime = tick * (field(14) + field(15))
    age = max(.zero, uptime - tick * field(22))
    residentBytes = field(24) * Int64(getpagesize())
    command = "[\(String(decoding: bytes[(open + 1)..<close], as: UTF8.self))]" + (rest[0] == "Z" ? " <defunct>" : "")
  }
}
