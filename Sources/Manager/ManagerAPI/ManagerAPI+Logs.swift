import ClusterModel
import ClusterStore
import Dispatching
package import GRPCCore
import ManagerCore
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  /// Streams the log of one task, or the merged logs of a service's tasks. With `follow`, it then streams new lines,
  /// also from tasks that start later. A following client gets a notice for each unreachable node. When such a node
  /// reconnects, the call fails, so that the client asks again and gets the missing lines.
  package func serviceLogs(
    request: Warren_V1_ServiceLogsRequest, response: RPCWriter<Warren_V1_LogEntry>, context: ServerContext
  ) async throws {
    if request.task.isEmpty == request.service.isEmpty {
      throw WarrenError(
        .invalidArgument, "the log request is not valid; exactly one of task and service is needed; give one of the two"
      )
    }
    let output = LogOutput(response: response, acceptsBatches: request.acceptsBatches)
    _ = try await currentView()
    try await context.whileConnected {
      let (view, changes) = store.watch([.task, .service])
      if request.service.isEmpty {
        let task = try view.findTask(request.task)
        return try await send(task, request.query(of: task), to: output)
      }
      let service = try view.findService(request.service)
      let skipped = Set(request.skippedTasks)
      let wanted = view.tasksAndRuns(ofService: service.id).filter { !skipped.contains($0.id.rawValue) }
      let tasks = Self.readable(wanted).sorted(on: \.listingKey)
      _ = consume view
      let history = try await sendHistory(of: tasks, request, to: output)
      // Report unreachable nodes last, so that the client still gets the lines from the reachable nodes.
      for (_, absence) in history.absences.sorted(on: \.key) {
        if !request.follow { throw absence }
        try await response.write(LogLine(at: .epoch, stream: .stderr, bytes: Array(absence.description.utf8)).wire)
      }
      if !request.follow { return }
      let rest: @Sendable () async throws -> Void = {
        try await follow(service, tasks, after: history, request, changes, to: output)
      }
      if history.absences.isEmpty { return try await rest() }
      try await withCancellation(when: { try await comeback(of: Set(history.absences.keys)) }, rest)
    }
  }

  /// The tasks whose logs to read. A node limits how many logs are open at once, so if a node has too many tasks, its
  /// oldest ended tasks are left out.
  private static func readable(_ tasks: [ClusterTask]) -> [ClusterTask] {
    var places: [NodeID: Int] = [:]
    return tasks.filter(\.mayHaveLogs).sorted { left, right in
      let (hasEnded, otherHasEnded) = (left.status.state.isTerminal, right.status.state.isTerminal)
      return hasEnded == otherHasEnded ? left.meta.createdAt > right.meta.createdAt : otherHasEnded
    }.filter { task in
      guard let node = task.nodeID else { return false }
      places[node, default: 0] += 1
      return places[node, default: 0] <= OperationKind.log.limit
    }
  }

  private func lines(of task: ClusterTask, _ query: LogQuery) async throws -> AsyncThrowingStream<[LogLine], any Error>
  {
    guard let node = task.nodeID else {
      throw WarrenError(
        .failedPrecondition,
        "task \(task.displayName) has no logs; it was not placed on a node yet, or that was removed; see: warren task inspect \(task.id)"
      )
    }
    return try await operations(on: node, for: "the log of \(task.displayName)").logs(of: task.id, query)
  }

  private func send(
    _ task: ClusterTask, _ query: LogQuery, after last: LogMark? = nil, to output: LogOutput
  ) async throws {
    let origin = LogOrigin(task)
    var repeated = last
    for try await lines in try await lines(of: task, query) {
      var batch = LogBatch()
      for line in lines {
        if line.isNotice {
          batch.append(line)
        } else if repeated?.covers(line.at) != true {
          repeated = nil
          batch.append(line, of: origin)
        }
      }
      try await output.write(batch)
    }
  }

  private struct LogOutput {
    let response: RPCWriter<Warren_V1_LogEntry>
    let acceptsBatches: Bool

    func write(_ batch: LogBatch) async throws {
      for message in try batch.messages(acceptsBatches: acceptsBatches) { try await response.write(message) }
    }
  }

  private struct History {
    /// How far each task's log was read.
    var last: [TaskID: LogMark] = [:]
    /// The tasks whose node is unreachable.
    var unread: Set<TaskID> = []
    /// The error for each unreachable node that has a task which should run.
    var absences: [NodeID: WarrenError] = [:]
  }

  private func sendHistory(of tasks: [ClusterTask], _ request: Warren_V1_ServiceLogsRequest, to output: LogOutput)
    async throws -> History
  {
    var merge = LogMerge(isTail: request.hasTail)
    var history = History()
    for task in tasks {
      var past = request.query(of: task)
      past.follow = false
      do {
        // The node may already have deleted an old task's log.
        guard let lines = try await unlessMissing({ try await lines(of: task, past) }) else { continue }
        try await merge.add(task, lines)
      } catch let error as WarrenError where error.code == .unavailable {
        history.unread.insert(task.id)
        if task.isMeantToRun, let node = task.nodeID, history.absences[node] == nil { history.absences[node] = error }
      }
    }
    while let batch = try await merge.next() { try await output.write(batch) }
    history.last = merge.last
    return history
  }

  /// Waits until one of these nodes is reachable again. Polling is needed because a brief disconnection causes no
  /// change in the store.
  /// - Returns: an error that makes the client repeat its request.
  private func comeback(of nodes: Set<NodeID>) async throws -> any Error {
    while true {
      try await Task.sleep(for: .milliseconds(500))
      for node in nodes where canReach(node) {
        return WarrenError(
          .unavailable,
          "node \(node) can be reached again; its lines were missing until now; ask for the logs once more")
      }
    }
  }

  /// Streams new lines until the service and its tasks are gone.
  private func follow(
    _ service: ClusterService, _ tasks: [ClusterTask], after history: History, _ request: Warren_V1_ServiceLogsRequest,
    _ changes: StoreWatch,
    to output: LogOutput
  ) async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      func start(_ task: ClusterTask, tail: Int? = nil) {
        let last = history.last[task.id]
        // With `since`, the node says so if the log has lost its start before the node has opened it.
        let query = LogQuery(follow: true, tail: tail, since: last?.at ?? request.query(of: task).since ?? .epoch)
        group.addTask {
          do { _ = try await unlessMissing { try await send(task, query, after: last, to: output) } } catch {
            // Make the loop below fail, which fails the call, so that a task's lines never go missing silently.
            changes.finish(throwing: error)
            throw error
          }
        }
      }
      var started = Set(tasks.map(\.id))
      // If the client asked for `tail: 0`, no history was sent, so there is no line to resume from. Pass `tail: 0`
      // again, or the node would send the whole log.
      for task in tasks where !task.status.state.isTerminal && !history.unread.contains(task.id) {
        start(task, tail: request.query(of: task).tail == 0 ? 0 : nil)
      }
      for try await event in changes {
        for change in event.changes {
          switch change {
          case .task(_, let task?)
          where task.serviceID == service.id && task.mayHaveLogs && started.insert(task.id).inserted: start(task)
          case .service(let old?, nil) where old.id == service.id: return try await group.waitForAll()
          default: continue
          }
        }
      }
      throw Self.stopping
    }
  }
}

extension Warren_V1_ServiceLogsRequest {
  fileprivate func query(of task: ClusterTask) -> LogQuery {
    let start = taskSince[task.id.rawValue] ?? (hasSince ? since : nil)
    return LogQuery(
      follow: follow, tail: hasTail ? Int(tail) : nil, since: start.map { Timestamp(wire: $0) },
      until: hasUntil && !follow ? Timestamp(wire: until) : nil)
  }
}

extension ClusterTask {
  /// Whether the task's container has ever started. One-off commands are excluded from their service's log.
  fileprivate var mayHaveLogs: Bool { !isOneOff && nodeID != nil && (status.state >= .running || status.attempt > 0) }
}
