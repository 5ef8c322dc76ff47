import ClusterModel
import ClusterStore
import Logging

/// The leader's loop that keeps each stack's object in step with the labels of its members. It adopts the stacks of
/// 0.2.0 as soon as every manager can store them, and follows members that are created or deleted one by one.
struct StackAdoption {
  let store: ClusterStore
  let term: UInt64
  var clock: any Clock<Duration> = .continuous
  let logger: Logger

  /// Until cancelled.
  func run() async {
    await store.follow(.matching(\.concernsStacks)) { _ in
      while await !syncAll() {
        guard (try? await clock.sleep(for: .seconds(5))) != nil else { return }
      }
    }
  }

  /// One transaction for each stack, because each may hold a whole deploy.
  private func syncAll() async -> Bool {
    var isComplete = true
    for name in store.view.outdatedStacks() {
      do { try await store.update(in: term) { try $0.syncStack(name) } } catch {
        if Task.isCancelled { return false }
        logger.warning("stack.sync-postponed", metadata: ["stack": "\(name)", "reason": "\(error)"])
        isComplete = false
      }
    }
    return isComplete
  }
}

extension StoreView {
  /// The stacks whose objects `syncStack` would change.
  func outdatedStacks() -> [String] {
    guard supports(.operations) else { return [] }
    let members = labelledMembers()
    return Set(members.keys).union(stacks.map(\.name)).sorted().filter { name in
      var scratch = StoreTransaction(base: self)
      try? scratch.syncStack(name, members: members[name] ?? [])
      return scratch.view.stack(name) != stack(name)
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
    case .node(let old, let new):
      old?.holdsLog != new?.holdsLog || old?.description.featureLevel != new?.description.featureLevel
    default: false
    }
  }
}
