import Logging

extension Containers {
  /// The components of a process's cgroup paths (cgroups(7)). They include the id of its container, if it has one.
  package static func cgroupNames(ofProcess pid: Int32) -> Set<String> {
    Set(kernelText("/proc/\(pid)/cgroup").split { $0 == "/" || $0 == "\n" }.map(String.init))
  }

  private static let attempts = 10

  /// The ids of all containers that have cgroups, including deleted containers. Call this before `list`. A container's
  /// record is created before its cgroup, so an id that the later `list` lacks must belong to a deleted container.
  package func cgroups() -> Set<String> { ContainerCgroups(namespace: client.namespace).ids() }

  /// Removes the cgroups of a container that is gone, except those in which a process still runs.
  /// - Returns: whether all were removed.
  @discardableResult
  package func removeEmptyCgroups(_ id: String) -> Bool {
    ContainerCgroups(namespace: client.namespace).remove(id, killing: false)
  }

  /// Removes the container's cgroups, after killing any process that its shim left behind.
  func deleteCgroups(_ id: String) async throws {
    let cgroups = ContainerCgroups(namespace: client.namespace)
    for attempt in 1...Self.attempts {
      if cgroups.remove(id, killing: true) { return }
      // A killed process leaves its cgroup a moment later.
      try await Task.sleep(for: .milliseconds(10) * attempt)
    }
    logger.warning("container.cgroup-stays", metadata: ["container": "\(id)"])
  }
}
