package import ClusterModel
import Worker

/// An in-memory manager for a worker's session. It assigns tasks, takes reports as the real one does, and disconnects
/// on demand.
package actor FakeManager: ManagerSession {
  private var assigned: [TaskID: ClusterTask] = [:]
  private var secrets: [NodeSecret] = []
  private var stream: AsyncThrowingStream<Assignment, any Error>.Continuation?
  private var saidInThisLife: [TaskID: TaskStatus] = [:]
  private var refusal: WarrenError?
  private var lostReports = 0

  /// The worker's node, as it last reported it.
  package private(set) var node: ClusterNode?
  /// How many sessions were opened.
  package private(set) var sessions = 0
  /// How many times a session was requested, including refused attempts.
  package private(set) var attempts = 0
  /// The invariants that were violated.
  package private(set) var violations: [String] = []

  private var standbys: [StandbyPlan] = []

  package init() {}

  private var completeState: Assignment {
    var state = Assignment.complete(tasks, secrets: secrets)
    state.standbys.updated = standbys
    return state
  }

  /// Replaces the node's standby plans.
  package func plan(_ plans: [StandbyPlan]) {
    standbys = plans
    stream?.yield(completeState)
  }

  package func open(_ node: ClusterNode) async throws -> AsyncThrowingStream<Assignment, any Error> {
    attempts += 1
    if let refusal { throw refusal }
    sessions += 1
    self.node = node
    let (stream, continuation) = AsyncThrowingStream<Assignment, any Error>.makeStream()
    self.stream?.finish()
    self.stream = continuation
    continuation.yield(completeState)
    return stream
  }

  package func update(_ node: ClusterNode) async throws {
    if let refusal { throw refusal }
    self.node = node
  }

  package func report(_ node: NodeID, backups: [BackupRecord]) async throws {}

  package func askForLeases(_ node: NodeID, _ requests: [LeaseRequest]) async throws -> [LeaseAnswer] { [] }

  package func report(_ node: NodeID, _ updates: [TaskStatusUpdate]) async throws {
    if let refusal { throw refusal }
    if lostReports > 0 {
      lostReports -= 1
      throw WarrenError(.unavailable, "the report was lost; send it again")
    }
    for update in updates {
      if let before = saidInThisLife.updateValue(update.status, forKey: update.taskID), before != update.status,
        !before.mayBeFollowed(by: update.status), before.state != update.status.state
      {
        violations.append(
          "\(update.taskID) went from \(before.state) (\(before.attempt)) to \(update.status.state) (\(update.status.attempt))"
        )
      }
      take(update)
    }
  }

  private func take(_ update: TaskStatusUpdate) {
    guard var task = assigned[update.taskID] else {
      stream?.yield(.change(updated: [], removed: [update.taskID]))
      return
    }
    guard task.status.mayBeFollowed(by: update.status) else { return }
    task.status = update.status
    assigned[task.id] = task
    if task.desiredState == .remove, task.status.state.isTerminal { drop(task.id) }
  }

  /// All tasks that are assigned to the worker.
  package var tasks: [ClusterTask] { assigned.values.sorted { $0.id < $1.id } }
  package func status(_ task: TaskID) -> TaskStatus? { assigned[task]?.status }

  package func assign(_ task: ClusterTask) {
    assigned[task.id] = task
    stream?.yield(.change(updated: [task], removed: []))
  }

  /// Replaces the node's secrets.
  package func grant(_ granted: [NodeSecret]) {
    var assignment = Assignment()
    assignment.secrets = Changes(
      updated: granted, removed: secrets.map(\.id).filter { !granted.map(\.id).contains($0) })
    secrets = granted
    stream?.yield(assignment)
  }

  package func want(_ desired: ClusterTask.DesiredState, of id: TaskID) {
    guard var task = assigned[id] else { return }
    task.desiredState = max(task.desiredState, desired)
    if desired == .remove, task.status.state.isTerminal { return drop(id) }
    assign(task)
  }

  /// Removes the task from the assignment, without waiting for the worker to stop it.
  package func drop(_ id: TaskID) {
    assigned[id] = nil
    stream?.yield(.change(updated: [], removed: [id]))
  }

  /// Ends the session.
  package func disconnect() {
    stream?.finish(throwing: WarrenError(.unavailable, "the session was cut; open another"))
    stream = nil
  }

  /// Refuses sessions and reports with this error from now on; nil accepts them again.
  package func refuse(_ error: WarrenError?) {
    refusal = error
    if error != nil { disconnect() }
  }

  package func loseReports(_ count: Int) { lostReports = count }

  /// Notes that the worker has restarted, so it may repeat states that it had reported but not yet journaled.
  package func workerRestarted() { saidInThisLife = [:] }
}
