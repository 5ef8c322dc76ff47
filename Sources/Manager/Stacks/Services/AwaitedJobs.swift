package import ClusterModel
package import ClusterStore

/// Tracks which revisions of jobs, such as migrations, must complete before a service's new revision starts.
package enum AwaitedJobs {
  /// Makes the service wait for the current revisions of its unfinished jobs. Call this after applying the deploy.
  /// - Parameter isUpdated: whether this deploy created the service's revision. An older revision that has already
  ///   started does not wait.
  package static func bindJobs(of id: ServiceID, isUpdated: Bool, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    guard let old = view.service(id), isUpdated || old.waitsToStart || old.awaitsJobs else { return }
    var service = old
    let open = jobs(before: service, in: view).filter { !$0.deleting && !StartGate.hasCompleted($0, in: view) }
    service.setAwaitedJobs(open)
    if Set(service.awaitedJobs) != Set(old.awaitedJobs) { try transaction.put(service) }
  }

  /// After a job is changed or rerun, makes the waiting services wait for its new revision. A revert is ignored.
  package static func followUpdate(
    ofJob old: ClusterService, to new: ClusterService, in transaction: inout StoreTransaction
  ) throws {
    guard new.revision != old.revision, new.spec.task.restart.condition != .any else { return }
    let returns = old.revisions.contains { $0.number < old.revision && $0.task == new.spec.task }
    if returns, new.spec.task != old.spec.task { return }
    for var service in transaction.view.services where !service.awaitedJobs.isEmpty {
      let indices = service.awaitedJobs.indices.filter {
        service.awaitedJobs[$0].job == old.spec.name && service.awaitedJobs[$0].jobRevision == old.revision
      }
      for index in indices { service.awaitedJobs[index].jobRevision = new.revision }
      if !indices.isEmpty { try transaction.put(service) }
    }
  }

  /// The jobs that the service requires, even indirectly: a service that starts after `web` also needs `web`'s jobs.
  private static func jobs(before service: ClusterService, in view: StoreView) -> [ClusterService] {
    var names: Set<String> = []
    var seen: Set<ServiceID> = [service.id]
    var open = [service]
    while let next = open.popLast() {
      let required = next.spec.startsAfter.filter { !next.spec.startsAfterOptional.contains($0) }
      names.formUnion(next.spec.startsAfterCompletion.filter(required.contains).map { $0.lowercased() })
      open += required.compactMap(view.service(named:)).filter { seen.insert($0.id).inserted }
    }
    return names.sorted().compactMap(view.service(named:)).filter { $0.id != service.id }
  }
}
