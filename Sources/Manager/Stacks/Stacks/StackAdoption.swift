import ClusterModel
import ClusterStore
package import ManagerCore

/// The leader loop that updates each `ClusterStack` to list the objects that carry its stack label, also those that no
/// deploy has made. It also forgets the services that have been down for `DownService.period`.
package enum StackAdoption {
  package static func run(in loops: LoopContext) async {
    await LeaderLoop("sync-stacks", in: loops).run(wakingOn: .matching { $0.concernsStacks }) {
      try await syncAll(in: loops)
    }
  }

  /// Syncs each outdated stack in its own transaction, since a sync may write a whole deploy. Continues after an error.
  private static func syncAll(in loops: LoopContext) async throws -> LeaderLoop.Next {
    var failure: WarrenError?
    let now = loops.store.now()
    let isExpired = { @Sendable (down: DownService) in now - down.since >= DownService.period }
    for name in loops.store.view.stacks.filter({ $0.downServices.contains(where: isExpired) }).map(\.name) {
      try await loops.store.update(in: loops.term) { try DownServices.forget(ofStack: name, in: &$0, where: isExpired) }
    }
    for name in outdatedStacks(in: loops.store.view) where !Task.isCancelled {
      do { try await loops.store.update(in: loops.term) { try StackRecords.syncStack(name, in: &$0) } } catch {
        failure = WarrenError(.unavailable, "stack \(name) could not be stored: \(error)")
      }
    }
    if let failure { throw failure }
    return loops.store.view.stacks.allSatisfy(\.downServices.isEmpty) ? .done : .tick(every: .seconds(3600))
  }

  /// The names of the stacks whose stored `ClusterStack` would be changed by `syncStack`.
  static func outdatedStacks(in view: StoreView) -> [String] {
    let members = view.labelledMembers()
    return Set(members.keys).union(view.stacks.map(\.name)).sorted().filter { name in
      var scratch = StoreTransaction(base: view)
      try? StackRecords.syncStack(name, members: members[name] ?? [], in: &scratch)
      return scratch.view.stack(name) != view.stack(name)
    }
  }
}

extension StoreChange {
  fileprivate var concernsStacks: Bool {
    let label = ServiceSpec.stackLabel
    return switch self {
    case .service(let old, let new):
      (old?.spec.stack ?? new?.spec.stack) != nil && (old?.spec != new?.spec || old?.deleting != new?.deleting)
    case .network(let old, let new): new == nil || old?.labels[label] != new?.labels[label]
    case .secret(let old, let new): new == nil || old?.labels[label] != new?.labels[label]
    case .volume(let old, let new): new == nil || old?.labels[label] != new?.labels[label]
    default: false
    }
  }
}
