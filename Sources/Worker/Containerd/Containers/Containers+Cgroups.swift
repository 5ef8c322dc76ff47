import Logging

extension Containers {
  /// The parts of a process's cgroup paths (cgroups(7)). If it runs in a container, that one's id is among them.
  package static func cgroupNames(ofProcess pid: Int32) -> Set<String> {
    Set(kernelText("/proc/\(pid)/cgroup").split { $0 == "/" || $0 == "\n" }.map(String.init))
  }

  private static let attempts = 10

  /// Ids of the containers that have cgroups, whether there is more of them or not. List the containers after it: a
  /// container is recorded before it has a cgroup.
  package func cgroups() -> Set<String> { ContainerCgroups(namespace: client.namespace).ids() }

  /// Removes the cgroups of a container that is gone; one that another process runs in stays.
  ///
  /// - Returns: whether none is left.
  @discardableResult
  package func removeEmptyCgroups(_ id: String) -> Bool {
    ContainerCgroups(namespace: client.namespace).remove(id, killing: false)
  }

  /// Removes the container's cgroups, and kills what no shim looks after any more.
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
