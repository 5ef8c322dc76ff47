import ClusterModel
import ClusterStore
import DataRules
package import ManagerCore

/// A loop on the leader that deletes a service created by `docker run --rm` once its container has exited.
package enum AutoRemoval {
  /// The delay before removal, so that a client waiting for the container to start or stop can read the result.
  private static let delay = Duration.seconds(5)
  /// How long a service that was created for a run may stay without one. Its client has died by then.
  private static let runStartLimit = Duration.seconds(60)

  package static func run(in loops: LoopContext) async {
    var due: Set<ServiceID> = []
    await LeaderLoop("remove-exited", in: loops).run(wakingOn: .matching { $0.mayEndDockerContainer }) {
      for id in due {
        try await loops.store.update(in: loops.term) { try removeIfExited(id, now: loops.store.now(), in: &$0) }
      }
      let view = loops.store.view
      due = Set(view.services.filter { hasExited($0, in: view) }.map(\.id))
      return due.isEmpty ? .done : .again(after: delay)
    }
  }

  /// The anonymous volumes go to the trash, so that the next container of this name starts empty, as in Docker.
  static func removeIfExited(_ id: ServiceID, now: Timestamp, in transaction: inout StoreTransaction) throws {
    guard var service = transaction.view.service(id), hasExited(service, in: transaction.view) else { return }
    if transaction.view.tasksAndRuns(ofService: id).isEmpty, now < service.meta.createdAt + runStartLimit { return }
    try VolumeRecords.renewAnonymousVolumes(of: service, disposal: .trash, in: &transaction)
    service.deleting = true
    try transaction.put(service)
  }

  private static func hasExited(_ service: ClusterService, in view: StoreView) -> Bool {
    guard service.spec.isRemovedOnExit, !service.deleting, !service.control.isOnlyCreated else { return false }
    if service.spec.holdsOnlyRun { return view.runs(ofService: service.id).allSatisfy(\.status.state.isTerminal) }
    let statuses = view.wantedTasks(of: service).map(\.status)
    // A restart also stops the container for a moment, so a stopped task counts only if its service is stopped.
    return !statuses.isEmpty && statuses.allSatisfy { $0.state.isTerminal || $0.isStopped && service.control.isStopped }
  }
}

extension StoreChange {
  fileprivate var mayEndDockerContainer: Bool {
    switch self {
    case .service(nil, let service?): service.spec.isRemovedOnExit
    case .task(let task?, nil): task.run?.isOnlyContainer == true
    case .task(_, let task?):
      (task.spec.followsCompose || task.run?.isOnlyContainer == true)
        && (task.status.state.isTerminal || task.status.isStopped)
    default: false
    }
  }
}
