package import ClusterModel
import ClusterStore
import DataRules
import ManagerCore

extension OperationContext {
  /// Cleans up a restore's host paths: undoes those that are only staged, and finalizes those already switched in.
  ///
  /// Call `abandonAttempt` first, so that a switch that is still in flight has no effect.
  package func settlePaths(of id: OperationID) async throws {
    while case .restoreBackup(_, let paths, _) = store.view.operation(id)?.work,
      let location = paths.staged.first ?? paths.switched.first
    {
      let text = try await settle(location, paths.staged.isEmpty ? .finish : .undo, for: id)
      try await update { transaction in
        guard var operation = transaction.view.operation(id) else { return }
        operation.changeRestoredPaths { paths in
          paths.staged.removeAll { $0 == location }
          paths.switched.removeAll { $0 == location }
        }
        if !text.isEmpty {
          operation.findings.append(Finding(.kept, ObjectName(.volume, location.volume), on: location.node, text: text))
        }
        try transaction.put(operation)
        guard var record = transaction.view.switchingRecord(at: location) else { return }
        record.hold = nil
        try transaction.put(record)
      }
    }
  }

  /// Waits for a restarting node to come back, for at most `VolumeMover.nodeWait`.
  func awaitReturn(of node: NodeID, for id: OperationID) async throws {
    for _ in 0..<Int(VolumeMover.nodeWait / Self.pollInterval) {
      if store.view.node(node) == nil || nodes.isConnected(node) && store.view.isReady(node) { return }
      if store.view.operation(id)?.state != .running, !isReconnecting(node) { return }
      activity.report(CopyProgress("waiting for node \(node)"), of: id)
      try await pause()
    }
  }

  /// - Returns: a message about what is left on the node, or an empty string.
  private func settle(_ location: DataLocation, _ step: PathSwitchStep, for id: OperationID) async throws -> String {
    try await awaitReturn(of: location.node, for: id)
    while true {
      do {
        return try await nodes.operations(on: location.node, for: location.volume).switchPath(location.dataID, step)
      } catch {
        try Task.checkCancellation()
        // If the path may be half replaced, it must stay on hold, so retry for as long as its node is in the cluster.
        guard store.view.switchingRecord(at: location) != nil, store.view.node(location.node) != nil else {
          return "node \(location.node) may still have .warren-restore-\(location.dataID) beside the path of "
            + "\(location.volume); delete it when you no longer need it (\(error))"
        }
        activity.report(CopyProgress("waiting to put \(location.volume) back: \(error)"), of: id)
        try await clock.sleep(for: .seconds(1))
      }
    }
  }
}

extension StoreView {
  fileprivate func switchingRecord(at location: DataLocation) -> ClusterVolume? {
    volumes.first { $0.hold == .switching && $0.name == location.volume && $0.nodeID == location.node }
  }
}
