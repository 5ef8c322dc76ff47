import ClusterModel
import Orchestration
import VolumeStorage

// The managers consider a task ended as soon as its node is down, but its container may still be using its data. Only
// the node knows when the container has stopped, so the node itself delays any task that needs the same data.
extension Agent {
  /// The tasks that this node supervises; nil until startup recovery is complete.
  var heldTasks: Set<TaskID>? { hasRecovered ? Set(supervisors.keys) : nil }

  private static let pollInterval = Duration.milliseconds(100)

  /// Waits for the stopping tasks that conflict with `task`: those that share its volume, writable host path or slot.
  /// - Parameter progress: receives the reason for the wait, and an empty string when the wait is over.
  func awaitPredecessors(of task: ClusterTask, progress: @Sendable (String) -> Void) async throws {
    var reported = ""
    while true {
      let stopping = supervisors.values.filter { $0.isUnwanted && $0.container != nil && $0.id != task.id }
      let reason = stopping.compactMap { task.reasonToWait(for: $0.firstTask) }.min() ?? ""
      if reason != reported { progress(reason) }
      reported = reason
      if reason.isEmpty { return }
      try await clock.sleep(for: Self.pollInterval)
    }
  }

  /// Waits until no task on this node has a container that uses the data with this id.
  func awaitRelease(of data: String, exceptByStoppedTasks: Bool = false) async throws {
    while !hasRecovered { try await clock.sleep(for: Self.pollInterval) }
    func isUser(_ supervisor: TaskSupervisor) -> Bool {
      if exceptByStoppedTasks, outbox.latest(of: supervisor.id)?.isStopped == true { return false }
      return supervisor.container != nil && supervisor.firstTask.uses(data: data)
    }
    while supervisors.values.contains(where: isUser) {
      try await clock.sleep(for: Self.pollInterval)
    }
  }
}

extension ClusterTask {
  /// The host paths that the task can write to. Bind mounts are read from the spec, because a task created by 0.2.0 has
  /// no bindings for its paths.
  fileprivate var writtenHostPaths: [String] {
    let writable = volumes.filter {
      spec.container.mount(at: $0.target)?.readOnly != true && !$0.options.mountOptions.contains("ro")
    }
    return spec.writtenPaths + writable.compactMap(\.hostPath)
  }

  /// Returns why this task must wait for `old` to stop, or nil if it may start meanwhile.
  fileprivate func reasonToWait(for old: ClusterTask) -> String? {
    let waiting = "waiting for \(old.displayName) (task \(old.id)) to stop"
    let own = writtenHostPaths
    if let path = old.writtenHostPaths.first(where: { own.contains(where: $0.overlaps) }) {
      return "\(waiting); it still writes to \(path)"
    }
    // Check both directions. After a restore the order can be reversed: the task that created an anonymous volume
    // starts again, while the task that inherited the volume is still stopping.
    let inherited = old.volumes.first { uses(data: $0.dataID) }
    if let volume = volumes.first(where: { old.uses(data: $0.dataID) }) ?? inherited {
      return "\(waiting); it still uses volume \(volume.name)"
    }
    let isSameSlot = old.serviceName == serviceName && old.slot == slot
    return isSameSlot && (!volumes.isEmpty || Ties(of: self, service: nil).hold(against: .loss)) ? waiting : nil
  }
}
