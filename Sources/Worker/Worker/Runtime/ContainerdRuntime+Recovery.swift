import ClusterModel
import Containerd
import HostNetwork
import Logging
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension ContainerdRuntime {
  package func containers() async throws -> [RuntimeContainer] {
    let addresses = network.addresses
    var result: [RuntimeContainer] = []
    for info in try await settled() {
      let state = try await state(of: info, address: addresses[info.id]?.description ?? "")
      result.append(RuntimeContainer(id: info.id, state: state, origin: Self.origin(of: info)))
    }
    return result
  }

  /// Lists this node's containers. Retries for a few seconds if a container's state is unknown, because its containerd
  /// shim may be slow to answer on a busy machine.
  private func settled() async throws -> [ContainerInfo] {
    for _ in 0..<5 {
      let found = try await ours()
      if !found.contains(where: { $0.state == .unknown }) { return found }
      try await Task.sleep(for: .seconds(1))
    }
    return try await ours()
  }

  private func state(of info: ContainerInfo, address: String) async throws -> RuntimeContainer.State {
    switch info.state {
    case .created, .leftover: return .created
    // Treat an unknown state as running, so that a healthy container is not considered dead. If the container has in
    // fact exited, the later wait for its exit reports that.
    case .running, .paused, .unknown: return .running(pid: info.pid, address: address)
    // For a stopped container `wait` returns at once, with a more detailed exit reason than `info` has.
    case .stopped:
      do { return .exited(try await containerStore.wait(info.id)) } catch let error as WarrenError
        where error.code == .notFound
      { return .lost }
    case .lost: return .lost
    }
  }

  private func ours() async throws -> [ContainerInfo] {
    try await containerStore.list().filter { isOurs($0) && !isStandby($0.id) }
  }

  private func isOurs(_ info: ContainerInfo) -> Bool { isOurs(labels: info.labels) }

  private func isOurs(labels: [String: String]) -> Bool {
    labels[Label.cluster] == configuration.cluster.rawValue && labels[Label.node] == configuration.node.rawValue
  }

  private static func origin(of info: ContainerInfo) -> TaskContainer? {
    guard !info.memo.isEmpty, let attempt = info.labels[Label.attempt].flatMap({ Int($0) }),
      let message = try? Warren_V1_Task(serializedBytes: info.memo), let task = try? ClusterTask(wire: message)
    else { return nil }
    let origin = TaskContainer(task: task, attempt: attempt)
    return origin.id == info.id ? origin : nil
  }

  package func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws {
    let logged = logs.names
    let grouped = containerStore.cgroups()
    let found = try await containerStore.list()
    let keptFiles = try await containerStore.keptFiles()
    let kept = await wanted()
    try await images.removeLeftovers()
    for container in found
    where isOurs(container) && !kept.containers.contains(container.id) && !isStandby(container.id) {
      await removeOrphan(container.id)
    }
    // Also remove containers that this machine created under an earlier node id, recognized by their logs in this data
    // directory. They remain if the machine left the cluster while its daemon was down, and would keep writing to
    // volumes unnoticed.
    for container in found where !isOurs(container) && container.labels[Label.task].map(logged.contains) == true {
      await removeOrphan(container.id)
    }
    for container in found where isOurs(container) && kept.containers.contains(container.id) {
      await removeCredentials(from: container)
    }
    // Remove only cgroups that have no container. Other programs' containers are in `found` too, and keep theirs.
    for id in grouped.subtracting(found.map(\.id)).subtracting(kept.containers)
    where !isStandby(id) && containerStore.removeEmptyCgroups(id) {
      logger.info("container.removed-cgroup", metadata: ["container": "\(id)"])
    }
    let wantedFiles = Set(kept.tasks.union(kept.inherited).map(Self.keptFiles))
    for (name, labels) in keptFiles where !wantedFiles.contains(name) {
      guard let task = labels[Label.task] else { continue }
      // After a failure the next sweep tries again.
      if isOurs(labels: labels) || logged.contains(task) { try? await containerStore.deleteKeptFiles(name) }
    }
    for name in logged.subtracting(kept.tasks.map(\.rawValue)) { try logs.remove(name) }
  }

  /// Removes the volume credentials that Warren 0.2.0 stored with a container. On failure, the next sweep retries.
  private func removeCredentials(from container: ContainerInfo) async {
    guard var task = Self.origin(of: container)?.task, task.hasClearCredentials else { return }
    task.removeCredentials()
    do { try await containerStore.setMemo(try task.wire.serializedBytes(), of: container.id) } catch {
      logger.warning("container.update-failed", metadata: ["container": "\(container.id)", "error": "\(error)"])
    }
  }

  /// Removes a container, and only logs a failure: one stuck orphan must not keep other tasks from running.
  private func removeOrphan(_ id: String) async {
    do {
      try await containerStore.delete(id)
      logger.info("container.removed-orphan", metadata: ["container": "\(id)"])
    } catch {
      logger.warning("container.orphan-stays", metadata: ["container": "\(id)", "error": "\(error)"])
    }
  }

  package func reconnections() -> AsyncStream<Void> {
    let (stream, continuation) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    let listening = Task {
      for await _ in containerStore.listings().dropFirst() { continuation.yield() }
      continuation.finish()
    }
    continuation.onTermination = { _ in listening.cancel() }
    return stream
  }
}
