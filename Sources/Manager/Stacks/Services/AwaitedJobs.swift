package import ClusterModel
package import ClusterStore

/// Ties the revision of a service to the revisions of the jobs that it was deployed with.
package enum AwaitedJobs {
  /// Makes the service's revision wait for its jobs' current revisions. Call it once the whole deploy is applied.
  /// - Parameter isUpdated: whether the deploy made this revision. An older revision that has already run does not
  ///   wait.
  static func bindJobs(of id: ServiceID, isUpdated: Bool, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    guard let old = view.service(id), isUpdated || old.waitsToStart || old.awaitsJobs else { return }
    var service = old
    let open = jobs(before: service, in: view).filter { !$0.deleting && !StartGate.hasCompleted($0, in: view) }
    service.setAwaitedJobs(open)
    if Set(service.awaitedJobs) != Set(old.awaitedJobs) { try transaction.put(service) }
  }

  /// Makes services await a job's new revision if the job is corrected or rerun, but not if it is reverted.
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

  /// The jobs that the service waits for, even indirectly: a service that starts after `web` also awaits `web`'s jobs.
  private static func jobs(before service: ClusterService, in view: StoreView) -> [ClusterService] {
    var names: Set<String> = []
    var seen: Set<ServiceID> = [service.id]
    var open = [service]
    while let next = open.popLast() {
      names.formUnion(next.spec.startsAfterCompletion.map { $0.lowercased() })
      open += next.spec.startsAfter.compactMap(view.service(named:)).filter { seen.insert($0.id).inserted }
    }
    return names.sorted().compactMap(view.service(named:)).filter { $0.id != service.id }
  }
}
