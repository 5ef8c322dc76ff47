import ClusterModel
package import Consensus
import NIOConcurrencyHelpers
package import Raft

extension ClusterStore: ReplicatedStateMachine {
  package func apply(_ entries: [CommittedEntry]) throws -> [ApplyOutcome] {
    try entries.map { entry in
      let command =
        try state.withLockedValue { $0.proposed[entry.command] }
        ?? StoreCommand(serialized: entry.command, index: entry.index)
      // Apply in place, which copies nothing unless a reader holds the view. Publish under the same lock, so that a
      // watch started concurrently finds the change either in its view or in its stream.
      return state.withLockedValue { state in
        do throws(StoreRejection) {
          let changes = try state.view.apply(command, index: entry.index)
          publish(StoreEvent(index: entry.index, at: command.proposedAt, changes: changes), &state)
          // Followers must learn of task changes at once, because they serve worker sessions too.
          return .accepted(isUrgent: changes.contains { $0.kind == .task })
        } catch {
          return .rejected(error)
        }
      }
    }
  }

  private func publish(_ event: StoreEvent, _ state: inout State) {
    if let before = state.census {
      var census = before
      for change in event.changes {
        census.note(change)
        metrics.count(change)
      }
      metrics.show(census, since: before)
      state.census = census
    }
    observer(.applied(event))
    state.watches.removeAll { !($0.watch?.deliver(event) ?? false) }
  }

  package func snapshot() -> @Sendable () throws -> [UInt8] {
    let view = self.view
    return { try view.encodeSnapshot() }
  }

  package func restore(_ snapshot: [UInt8], index: LogIndex) throws {
    let view = try StoreView(snapshot: snapshot, index: index)
    let watches = state.withLockedValue { state in
      state.view = view
      if state.census != nil {
        let census = StoreCensus(view)
        state.census = census
        metrics.show(census)
        observer(.skippedAhead)
      }
      defer { state.watches = [] }
      return state.watches
    }
    // The changes between the old state and the snapshot are unknown, so the watches cannot continue.
    let error = WarrenError(.unavailable, "The state was replaced by a snapshot. List again and watch from there.")
    for watch in watches { watch.watch?.finish(throwing: error) }
  }
}
