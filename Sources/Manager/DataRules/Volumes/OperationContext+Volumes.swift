package import ClusterModel
package import ClusterStore
import ManagerCore

extension OperationContext {
  /// Locks volumes for an operation, and waits until the tasks that use them have stopped.
  /// - Parameter choose: finds the volumes, in the transaction that locks them.
  package func lockVolumes(
    for id: OperationID, action: String, isNewAttempt: Bool = true, choose: (StoreView) throws -> [ClusterVolume]
  ) async throws -> [ClusterVolume] {
    // The operation id lets any leader find the lock. The random suffix gives each attempt its own directories.
    let prefix = "\(id)-\(VolumeID.random().rawValue.prefix(8))"
    let ids = try await update { transaction in
      let volumes = try choose(transaction.view)
      try transaction.advance(id) {
        $0.step = .stopping
        if isNewAttempt { $0.attempts += 1 }
        $0.volumes = volumes.map(\.name)
      }
      try VolumeLocks.lock(volumes, action: action, prefix: prefix, term: term, now: store.now(), in: &transaction)
      return volumes.map(\.id)
    }
    return try await store.stoppedVolumes(ids, lockedWith: prefix)
  }

  /// Trashes or deletes the directories in the operation's `garbage`. Any that remain show up as unknown volumes.
  package func collectGarbage(of id: OperationID) async throws {
    while let location = store.view.operation(id)?.garbage.first {
      while isReconnecting(location.node) { try await pause() }
      // Keep a directory that an administrator has since adopted. Ignore stopping tasks: the node waits for those.
      let isKnown = store.view.knows(data: location.dataID, on: location.node, countsStoppingTasks: false)
      let result = isKnown ? .gone : await nodes.dispose(of: location)
      try Task.checkCancellation()
      try await update { transaction in
        guard var operation = transaction.view.operation(id) else { return }
        operation.garbage.removeAll { $0 == location }
        let volume = ObjectName(.volume, location.volume)
        if operation.isAwaited || result == .trashed && operation.kind != .deleteStack {
          operation.findings += location.findings(on: result)
        } else if result == .trashed, let index = operation.findings.firstIndex(where: { $0.object == volume }) {
          operation.findings[index].text += "; to undo that: warren volume undelete \(location.volume)"
        } else if case .left = result {
          let advice =
            transaction.view.node(location.node) == nil
            ? "it is volumes/\(location.dataID) in that machine's data directory"
            : "if 'warren volume list' shows it as unknown, run: "
              + "warren volume delete --now \(location.dataID)\(VolumeCopy.idSuffix)"
          let text = "node \(location.node) may still have a copy of volume \(location.volume); \(advice)"
          operation.findings.append(Finding(.dataLeft, volume, on: location.node, text: text))
        }
        try transaction.put(operation)
      }
    }
  }
}
