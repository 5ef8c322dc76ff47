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
      // In place: of a view that no reader has, nothing is copied. And under one lock with its event, so that a watch
      // starting meanwhile has the event either in its view or in its stream.
      return state.withLockedValue { state in
        do throws(StoreRejection) {
          let changes = try state.view.apply(command, index: entry.index)
          publish(StoreEvent(index: entry.index, at: command.proposedAt, changes: changes), &state)
          // Workers may have their session with another manager.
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
    // The way from the old state to this one is not known.
    let error = WarrenError(.unavailable, "The state was replaced by a snapshot. List again and watch from there.")
    for watch in watches { watch.watch?.finish(throwing: error) }
  }
}
