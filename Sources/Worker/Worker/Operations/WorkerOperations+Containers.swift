package import ClusterModel
import Containerd
import FileCopy
import OCI
import VolumeStorage

extension WorkerOperations {
  package func copy(_ source: CopySource, from task: TaskID, to write: @escaping ArchiveWriter) async throws {
    let watch = StallWatch()
    try await withFiles(of: task, watch) { root, _ in
      try await TreeArchiver.archive(source, in: root) { piece in
        watch.beginWait()
        try await write(piece)
        watch.endWait()
      }
    }
  }

  package func copy(_ archive: @escaping ArchiveSource, to destination: CopyDestination, in task: TaskID) async throws {
    let watch = StallWatch()
    let watched: ArchiveSource = { write in
      watch.beginWait()
      try await archive { piece in
        watch.endWait()
        try await write(piece)
        watch.beginWait()
      }
      watch.endWait()
    }
    try await withFiles(of: task, watch) { root, container in
      var ownership = TreeExtractor.Ownership.archive
      if destination.chownsToUser {
        let user = try await runtime.containerStore.user(of: container)
        if user.uid != 0 { ownership = .fixed(FileOwner(uid: user.uid, gid: user.gid)) }
      }
      try await TreeExtractor.extractDurably(watched, to: destination, in: root, ownership: ownership)
    }
  }

  package func processes(of task: TaskID) async throws -> [TaskProcess] {
    let container = try await liveContainer(of: task)
    return try await BlockingExecutor.run { try await runtime.containerStore.processes(in: container) }
  }

  package func send(signal: String, to task: TaskID) async throws {
    try await runtime.containerStore.kill(try await liveContainer(of: task), try Signal(signal))
  }

  private func withFiles(
    of task: TaskID, _ watch: StallWatch,
    _ body: @escaping @Sendable (FileRoot, _ container: String) async throws -> Void
  ) async throws {
    guard let supervisor = await agent.supervisors[task] else { throw await agent.missing(task) }
    let enter = { @Sendable (container: String) in
      try await runtime.containerStore.withRoot(of: container) {
        try await body(try FileRoot(descriptor: $0, ofContainer: supervisor.firstTask.displayName), container)
      }
    }
    let wasStopped = try await supervisor.stopped.withContainer { container in
      try await watch.run { try await enter(container) }
    }
    if !wasStopped { try await enter(try await liveContainer(of: task)) }
  }

  private func liveContainer(of task: TaskID) async throws -> String {
    let container = try await agent.container(of: task)
    if container.state == .running || container.state == .stopping { return container.id }
    throw WarrenError(
      .failedPrecondition, "task \(task) is not running; it is \(container.state); see: warren task inspect \(task)")
  }
}
