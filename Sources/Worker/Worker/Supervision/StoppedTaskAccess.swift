import ClusterModel
import Containerd
import NIOConcurrencyHelpers

/// Gives `cp` access to the files of a task that is stopped or has exited. It creates a container that is never
/// started, so that `cp` sees the same mounts as the running task would.
///
/// That container uses the id of the task's next attempt. So it is not removed as a leftover, except after a crash.
final class StoppedTaskAccess: Sendable {
  private struct Stopped {
    var container: TaskContainer
    /// The pending removal of an earlier container with the same id.
    var removal: Task<Void, Never>?
  }

  private let around: TaskSupervisor.Surroundings
  private let gate = Gate(limit: 1)
  private let stopped = NIOLockedValueBox<Stopped?>(nil)

  init(_ surroundings: TaskSupervisor.Surroundings) { around = surroundings }

  /// Waits for any `cp` in progress, and then blocks access until `resume`. The supervisor calls this before it handles
  /// each event, so that it never starts or removes the container during a `cp`.
  func suspend() async throws { try await gate.enter() }

  func resume(with machine: TaskMachine, after removal: Task<Void, Never>?) {
    let hasExited =
      [.waiting, .ended].contains(machine.phase) && machine.record.status.lastExit != nil
      && (machine.isWanted || machine.record.task.isKeptRun)
      && machine.container.task.retainsFiles
    let isStopped = hasExited || machine.phase == .waiting && machine.record.status.isStopped
    stopped.withLockedValue { $0 = isStopped ? Stopped(container: machine.container, removal: removal) : nil }
    gate.leave()
  }

  /// - Returns: false, without calling `body`, when the task has a container, or keeps no files.
  func withContainer(_ body: (_ id: String) async throws -> Void) async throws -> Bool {
    try await gate.enter()
    defer { gate.leave() }
    guard var stopped = stopped.withLockedValue({ $0 }) else { return false }
    if stopped.container.task.isKeptRun { stopped.container.task.dropWhatEndedWithRun() }
    await stopped.removal?.value
    try await around.awaitPredecessors(stopped.container.task) { _ in }
    do {
      _ = try await around.lifecycle.create(ContainerRequest(container: stopped.container) { _ in })
      try await body(stopped.container.id)
    } catch {
      try? await remove(stopped.container)
      throw error
    }
    try await remove(stopped.container)
    return true
  }

  /// Removes the container, even if the caller was cancelled. It retries long enough to outlast a restart of
  /// containerd, because a leftover would make the next start fail.
  private func remove(_ container: TaskContainer) async throws {
    var container = container
    container.task.spec.container.options.keepsFiles = true
    try await Task { [container, around] in
      for _ in 0..<30 {
        if (try? await around.lifecycle.remove(container)) != nil { return }
        try await around.clock.sleep(for: .seconds(1))
      }
      try await around.lifecycle.remove(container)
    }.value
  }
}

extension ClusterTask {
  /// Leaves out what a run gives up at its end: its client, its network, its secrets and its anonymous volumes.
  fileprivate mutating func dropWhatEndedWithRun() {
    run?.isAttached = false
    address = nil
    spec.network = .none
    spec.networks = []
    spec.networkAliases = []
    spec.networkOf = ""
    spec.ports = []
    spec.container.secrets = []
    spec.container.configs = []
    spec.container.secretEnv = []
    spec.container.options.dockerAPIPaths = []
    spec.container.mounts.removeAll(where: \.isAnonymousVolume)
    // The node would create a new anonymous volume for each `VOLUME` of the image that has no mount.
    spec.container.mounts += status.anonymousVolumes.map { Mount(kind: .tmpfs, target: $0) }
  }
}
