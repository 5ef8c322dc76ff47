import ClusterModel
import Foundation
import Glibc

/// The cgroups of the containers of one containerd namespace: `/<namespace>/<id>` in each hierarchy.
///
/// The OCI runtime normally removes the cgroups with the container. They are left behind if the runtime was killed
/// before it recorded them, or if it gave up on a busy cgroup after five tries.
struct ContainerCgroups: Sendable {
  let namespace: String
  var root = "/sys/fs/cgroup"

  /// The ids of the containers that have a cgroup, including containers that are gone.
  func ids() -> Set<String> { Set(hierarchies().flatMap { Self.folders("\($0)/\(namespace)") }) }

  /// - Parameter killing: kills the processes in the cgroups first. Otherwise only empty cgroups are removed.
  /// - Returns: whether all of the container's cgroups are gone.
  func remove(_ id: String, killing: Bool) -> Bool {
    hierarchies().map { Self.remove("\($0)/\(namespace)/\(id)", killing: killing) }.allSatisfy { $0 }
  }

  /// The pids of the container's processes.
  func members(of id: String) -> Set<Int32> {
    id.isEmpty ? [] : Set(hierarchies().flatMap { Self.processes("\($0)/\(namespace)/\(id)") })
  }

  func contains(_ pid: Int32, in id: String) -> Bool {
    hierarchies().contains { Self.processes("\($0)/\(namespace)/\(id)").contains(pid) }
  }

  /// The mount points of the cgroup hierarchies: one with cgroup v2, one per controller with v1, or both if hybrid.
  private func hierarchies() -> [String] {
    if access("\(root)/cgroup.controllers", F_OK) == 0 { return [root] }
    return Self.folders(root).map { "\(root)/\($0)" }.filter { access("\($0)/cgroup.procs", F_OK) == 0 }
  }

  private static func remove(_ path: String, killing: Bool) -> Bool {
    guard access(path, F_OK) == 0 else { return true }
    for folder in folders(path) { _ = remove("\(path)/\(folder)", killing: killing) }
    if killing {
      thaw(path)
      for pid in processes(path) { kill(pid, SIGKILL) }
    }
    return rmdir(path) == 0 || errno == ENOENT
  }

  private static func processes(_ path: String) -> [Int32] {
    kernelText("\(path)/cgroup.procs").split(separator: "\n").compactMap { Int32($0) }.filter { $0 > 1 }
  }

  /// Thaws a cgroup, because cgroup v1 cannot kill a frozen process. The OCI runtime freezes a container while it
  /// signals all its processes. If the runtime is killed at that moment, the container stays frozen.
  /// https://docs.kernel.org/admin-guide/cgroup-v1/freezer-subsystem.html
  private static func thaw(_ path: String) {
    guard let state = FileHandle(forWritingAtPath: "\(path)/freezer.state") else { return }
    try? state.write(contentsOf: Data("THAWED".utf8))
  }

  private static func folders(_ path: String) -> [String] {
    guard let stream = opendir(path) else { return [] }
    defer { closedir(stream) }
    return sequence(state: stream) { readdir($0) }.compactMap { entry in
      guard entry.pointee.d_type == UInt8(DT_DIR) else { return nil }
      let name = withUnsafeBytes(of: entry.pointee.d_name) { String(nulTerminated: $0) }
      return name.hasPrefix(".") ? nil : name
    }
  }
}
