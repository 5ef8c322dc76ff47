import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

enum PlacementPreview {
  /// What the control loops would make of these services next. It changes nothing.
  /// - Returns: the volumes of their tasks, and why a task would find no node.
  static func previewPlacement(of ids: [ServiceID], now: Timestamp, in transaction: StoreTransaction) throws -> (
    volumes: [ClusterVolume], findings: [Finding]
  ) {
    var scratch = StoreTransaction(base: transaction.view)
    try AddressRules.admitNodesToNetwork(in: &scratch)
    // What a deleted service's tasks hold, such as data that they write to, is free in a moment.
    for task in transaction.view.tasks where transaction.view.service(task.serviceID)?.deleting == true {
      try scratch.remove(task)
    }
    for var service in ids.compactMap(transaction.view.service) where service.waitsToStart {
      service.waitsToStart = false
      service.spec.startsAfterCompletion = []
      service.awaitedJobs = []
      try scratch.put(service)
    }
    _ = try Reconciler(now: now, newID: { .random() }, budget: TransactionBudget()).run(ids, placement: true, in: &scratch)
    let tasks = ids.map { scratch.view.tasks(ofService: $0).filter { $0.desiredState == .running } }
    let problems = tasks.compactMap { tasks in
      tasks.filter { !$0.isPlaced && !$0.status.message.isEmpty }.min { $0.slot < $1.slot }.map {
        let text = "\($0.displayName) cannot be placed: \($0.status.message)"
        return Finding(.unplaceable, ObjectName(.service, $0.serviceName), text: text)
      }
    }
    let named = ids.compactMap(transaction.view.service).flatMap { $0.volumeNames(ofSlot: 1) }.compactMap(
      scratch.view.volume(named:))
    let volumes = Set(named + tasks.joined().flatMap(\.volumes).compactMap { scratch.view.volume($0.volumeID) })
    return (volumes.sorted { $0.name < $1.name }, problems)
  }
}
