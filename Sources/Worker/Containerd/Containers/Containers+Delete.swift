package import ClusterModel
import Glibc
import Logging
import SwiftProtobuf

extension Containers {
  private static let killLimit = Duration.seconds(30)
  private static let removeAttempts = 5

  /// Removes whatever is left of the container's processes, record, snapshot and cgroups. Safe to repeat.
  /// - Returns: the exit status, if this call deleted a process that had been started; otherwise nil.
  @discardableResult
  package func delete(_ id: String) async throws -> ExitStatus? {
    try await freezer.whileThawed(id) {}
    let exit = try await deleteTask(id)
    async let record: Void = deleteRecord(id)
    async let snapshot: Void = deleteSnapshot(id)
    try await record
    try await snapshot
    try await freezer.whileThawed(id) { try await deleteCgroups(id) }
    freezer.forget(id)
    return exit
  }

  private func deleteTask(_ id: String) async throws -> ExitStatus? {
    guard let found = try await process(id) else {
      try await endShim(id)
      return nil
    }
    if found.status != .stopped {
      try await kill(id, .kill, all: true)
      if found.status != .created { _ = try? await wait(id, atMost: Self.killLimit) }
    }
    let started = found.status != .created
    for attempt in 1... {
      do {
        let response = try await unlessMissing {
          try await client.unary("delete the container \(id)", timeout: .seconds(60), client.tasks.delete) {
            $0.containerID = id
          }
        }
        if response == nil { try await endShim(id) }
        guard let response, started else { return nil }
        let code = Int32(truncatingIfNeeded: response.exitStatus)
        return ExitStatus(
          code: code, reason: Self.reason(code: code, outOfMemory: false), at: Timestamp(response.exitedAt))
      } catch let error as WarrenError where attempt < Self.removeAttempts {
        // The container is still stopping, or its shim has just died and containerd is cleaning up.
        logger.debug("container.delete.retry", metadata: ["container": "\(id)", "error": "\(error)"])
        try await Task.sleep(for: .milliseconds(100) * attempt)
        try await kill(id, .kill, all: true)
      }
    }
    return nil
  }

  /// Kills a shim that containerd has lost track of. That happens when containerd dies just after starting the shim, or
  /// just before ending it.
  private func endShim(_ id: String) async throws {
    for attempt in 1...Self.removeAttempts {
      let processes = Shim.processes(of: id, namespace: client.namespace)
      if processes.isEmpty { return }
      for pid in processes { Glibc.kill(pid, SIGKILL) }
      logger.info("container.shim-ended", metadata: ["container": "\(id)", "pids": "\(processes)"])
      // Check again, because the killed process may have been a launcher that had already started the real shim.
      try await Task.sleep(for: .milliseconds(10) * attempt)
    }
    logger.warning("container.shim-stays", metadata: ["container": "\(id)"])
  }

  private func deleteRecord(_ id: String) async throws {
    _ = try await unlessMissing {
      try await client.unary("delete the record of the container \(id)", client.containers.delete) { $0.id = id }
    }
  }

  func deleteSnapshot(_ id: String) async throws {
    for snapshotter in Self.snapshotters {
      for attempt in 1...Self.removeAttempts {
        do {
          try await removeSnapshot(id, snapshotter)
          break
        } catch let error as WarrenError where error.code == .notFound || error.code == .invalidArgument {
          break
        } catch  where attempt < Self.removeAttempts {
          // The snapshot is still mounted by a shim that is exiting.
          try await Task.sleep(for: .milliseconds(100) * attempt)
        }
      }
    }
  }

  private func removeSnapshot(_ id: String, _ snapshotter: String) async throws {
    try await client.unary("delete the files of the container \(id)", client.snapshots.remove) {
      $0.snapshotter = snapshotter
      $0.key = id
    }
  }
}
