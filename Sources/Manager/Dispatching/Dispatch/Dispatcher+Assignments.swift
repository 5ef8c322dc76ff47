import ClusterModel
import ClusterStore
import Ingress
import Logging
import Protection

extension Dispatcher {
  /// Watches the store and sends each worker the changes to its desired state, until the store closes or the task is
  /// cancelled.
  func followStore() async {
    var pacer = MessagePacer()
    // Real time, not `clock`, since the pacer limits real CPU use.
    let age = Stopwatch(ContinuousClock())
    while !Task.isCancelled {
      let (view, changes) = store.watch([
        .cluster, .node, .service, .task, .secret, .volume, .network, .standbyGroup, .backupDestination, .certificate,
        .acmeAccount,
      ])
      for node in sessions.keys where (sessions[node]?.toldUntil ?? 0) < view.index {
        sessions[node]?.sendAll(view, of: node)
      }
      expectAll(consume view)
      do {
        while true {
          let events = try await changes.nextBatch()
          if events.isEmpty { return }
          let pause = pacer.pause(after: tell(events), now: age.elapsed)
          if pause > .zero { try? await Task.sleep(for: pause) }
        }
      } catch {
        // The watch fell behind, or the store's state was replaced. The next iteration sends the complete state again.
        logger.warning("dispatch.restarted", metadata: ["reason": "\(error)"])
      }
    }
  }

  /// - Returns: how many workers were sent tasks or records.
  private func tell(_ events: [StoreEvent]) -> Int {
    var changes: [NodeID: NodeChanges] = [:]
    var isAnyExpected = false
    for event in events {
      for change in event.changes {
        switch change {
        case .task(let old, let new):
          if isNews(event, to: new?.nodeID ?? old?.nodeID) { NodeChanges.note(old: old, new: new, in: &changes) }
        case .secret(let old, let new):
          // Most secret changes reach a node through its tasks. Registry logins and the memory-only flag do not.
          guard (new ?? old)?.kind == .registry || old?.isMemoryOnly != new?.isMemoryOnly else { break }
          for node in sessions.keys where changes[node] == nil { changes[node] = NodeChanges() }
        case .volume where change.changesCredentials:
          for node in sessions.keys where changes[node] == nil { changes[node] = NodeChanges() }
        case .standbyGroup(let old, let new) where old?.server != new?.server || old?.standbyNode != new?.standbyNode:
          // A standby server needs its service's secrets.
          for case let node? in [old?.standbyNode, new?.standbyNode] where changes[node] == nil {
            changes[node] = NodeChanges()
          }
        case .node(let old?, nil):
          if isNews(event, to: old.id) { endSession(ofRemoved: old.id) }
        case .node(let old?, let new?) where old.state != .down && new.state == .down:
          // If the node has a session, its worker reconnected just before the node was marked down. End the session, so
          // that the worker registers again and the node is marked ready.
          if isNews(event, to: new.id) {
            sessions[new.id]?.end(
              WarrenError(.unavailable, "Node \(new.id) was marked down just as it returned. Open another session."))
          }
        case .node(let old?, let new?) where old.isManager != new.isManager:
          // End the session. When the worker reconnects, it learns that its certificate still names the former role.
          if isNews(event, to: new.id) {
            sessions[new.id]?.end(
              WarrenError(
                .unavailable,
                "Node \(new.id) has another role now. Renew its certificate, and open a session with that."))
          }
          // A manager that just became a worker has no session yet. Start a grace period in case it never opens one.
          isAnyExpected = true
        case .node(let old?, let new?) where old.state == .down && new.state == .ready: isAnyExpected = true
        default: break
        }
      }
    }
    if isAnyExpected { expectAll(store.view) }
    guard let last = events.last?.index, !sessions.isEmpty else { return 0 }
    let view = store.view
    // Send standby plans before tasks, because a task may need the write lease of a standby group.
    if events.contains(where: { $0.changes.contains { [.standbyGroup, .volume].contains($0.kind) } }) {
      for node in Array(sessions.keys) { sessions[node]?.sendStandbyPlans(view, of: node) }
    }
    // Ingress records go out before the tasks, so that a new proxy starts with its routes.
    if events.contains(where: { $0.changes.contains { $0.affectsIngress(in: view) } }) {
      let ingress = IngressProjection(view, sealer: sealer)
      for node in sessions.keys where sessions[node]?.sendIngress(ingress, of: node, in: view) == true {
        changes[node] = nil
      }
    }
    let shared = NetworkChanges(events.flatMap(\.changes), in: view)
    let catalog =
      sessions.values.contains(where: \.hasCatalog)
      ? CatalogProjection.catalogChanges(events.flatMap(\.changes), in: view) : Changes()
    let told = (shared.isEmpty && catalog.isEmpty ? Array(changes.keys) : Array(sessions.keys)).count { node in
      sessions[node]?.send(changes[node], shared: shared, catalog: catalog, until: last, of: node, in: view) == true
    }
    let affectsBackups = events.contains { $0.changes.contains(where: \.affectsBackups) }
    for node in affectsBackups ? Array(sessions.keys) : Array(changes.keys) {
      sessions[node]?.sendBackupPlans(view, of: node)
    }
    return told
  }

  /// Whether the event is newer than the state that the node's session has already been sent.
  private func isNews(_ event: StoreEvent, to node: NodeID?) -> Bool {
    guard let node, let session = sessions[node] else { return false }
    return event.index > session.toldUntil
  }

  private func endSession(ofRemoved node: NodeID) {
    absences[node] = nil
    sessions.removeValue(forKey: node)?.end(
      WarrenError(.failedPrecondition, "Node \(node) was removed from the cluster. To use it again, join it again."))
  }
}

extension StoreChange {
  /// Whether nodes that mount the volume need its credentials again.
  fileprivate var changesCredentials: Bool {
    guard case .volume(let old, let new?) = self else { return false }
    return !new.options.sealed.isEmpty && old?.options.sealed != new.options.sealed
  }
}
