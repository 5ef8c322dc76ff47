package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

extension Deploy {
  /// Simulates the next pass of the control loops for a dry run, and changes nothing.
  /// - Returns: the volumes of the services' tasks, and why a task would find no node.
  package func previewPlacement(
    of outcome: Outcome, in transaction: StoreTransaction, now: Timestamp
  ) throws -> (volumes: [ClusterVolume], findings: [Finding]) {
    let view = transaction.view
    let ids = outcome.services
    var scratch = StoreTransaction(base: view)
    try AddressRules.admitNodesToNetwork(in: &scratch)
    // Ignore the tasks of services that are being deleted. They are about to release their resources, such as the data
    // that they write to.
    for task in view.tasks where view.service(task.serviceID)?.deleting == true {
      try scratch.remove(task)
    }
    for var service in ids.compactMap(view.service) where service.waitsToStart || service.awaitsSteps {
      service.waitsToStart = false
      service.spec.startsAfterCompletion = []
      service.awaitedJobs = []
      service.unpreparedRevisions = []
      try scratch.put(service)
    }
    let reconciler = Reconciler(now: now, newID: { .random() }, budget: TransactionBudget())
    _ = try reconciler.run(ids, placement: true, in: &scratch)
    let tasks = ids.map { scratch.view.tasks(ofService: $0).filter(\.isMeantToRun) }
    let problems = tasks.compactMap { tasks in
      tasks.filter { !$0.isPlaced && !$0.status.message.isEmpty }.min { $0.slot < $1.slot }.map { task in
        let text = "\(task.displayName) cannot be placed: \(task.status.message)"
        var finding = Finding(.unplaceable, ObjectName(.service, task.serviceName), text: text)
        finding.position = services.first { $0.spec.name.lowercased() == task.serviceName.lowercased() }?.position ?? ""
        return finding
      }
    }
    let named = ids.compactMap(view.service).flatMap { $0.volumeNames(ofSlot: 1) }
      .compactMap(scratch.view.volume(named:))
    let volumes = Set(named + tasks.joined().flatMap(\.volumes).compactMap { scratch.view.volume($0.volumeID) })
    return (volumes.sorted(on: \.name), problems)
  }
}
