import ClusterModel
import Logging

extension Agent {
  /// Stops the tasks that mount data, and removes their containers and journal records, so that they never restart. The
  /// data is kept. Call this method instead of `run`. It is safe to repeat after a crash.
  /// - Parameter patience: how long to wait for the container engine to answer.
  package func removeDataTasks(patience: Duration) async throws {
    let found = try await withDeadline(patience) { try await self.patiently { try await self.runtime.containers() } }
    let records = Self.complete(try await journal.load(), by: found).filter(\.mountsData)
    let present = Set(found.map(\.id))
    for wave in Self.stopOrder(records.map(\.container).filter { present.contains($0.id) }) {
      try await withThrowingDiscardingTaskGroup { [runtime] group in
        for container in wave {
          group.addTask {
            // Ignore a failed stop, because the removal kills the container anyway.
            _ = try? await runtime.stop(container)
            try await runtime.remove(container.id)
          }
        }
      }
    }
    for record in records {
      try await journal.remove(record.task.id)
      logger.notice("task.stopped-for-good", metadata: ["name": "\(record.task.displayName)"])
    }
  }
}

extension TaskRecord {
  /// Whether the task mounts a volume or a path with data, even if it only reads them.
  package var mountsData: Bool {
    !task.volumes.isEmpty || status.hasMountedVolumes
      || task.spec.container.mounts.contains { $0.kind == .volume || $0.dataPath != nil }
  }
}
