import ClusterModel
import ClusterStore
package import ManagerCore

/// The leader's loop that keeps each stack's object in step with the labels of its members. The loop adopts the stacks
/// of 0.2.0 once every manager can store stacks, and tracks members that are created or deleted individually.
package enum StackAdoption {
  package static func run(in loops: LoopContext) async {
    await LeaderLoop("sync-stacks", in: loops).run(wakingOn: .matching(\.concernsStacks)) {
      try await syncAll(in: loops)
    }
  }

  /// Uses one transaction per stack, since each may store a whole deploy. A failed stack does not hold up the rest.
  private static func syncAll(in loops: LoopContext) async throws -> LeaderLoop.Next {
    var failure: WarrenError?
    for name in outdatedStacks(in: loops.store.view) where !Task.isCancelled {
      do { try await loops.store.update(in: loops.term) { try StackRecords.syncStack(name, in: &$0) } } catch {
        failure = WarrenError(.unavailable, "stack \(name) could not be stored: \(error)")
      }
    }
    if let failure { throw failure }
    return .done
  }

  /// The stacks whose objects `syncStack` would change.
  static func outdatedStacks(in view: StoreView) -> [String] {
    guard view.supports(.operations) else { return [] }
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
    default: changesFeatureLevel
    }
  }
}
