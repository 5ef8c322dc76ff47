import ClusterModel
import CommandKit
import GRPCCore
import ServiceLifecycle
import SwiftProtobuf
import UnixSignals
import WarrenAPI
import WarrenProto

/// Waits until a service is as it was asked to be, and draws the way there.
struct ConvergenceWait {
  private enum Input: Sendable {
    case change(Warren_V1_WatchTasksResponse)
    case tick
    case interrupted
    case timedOut
    case ended
    case failed(any Error)
  }

  let client: WarrenClient
  let serviceID: String
  let timeout: Duration

  /// Throws `deadlineExceeded` (with the reasons), `cancelled` after Ctrl-C, `internalError` when a task has given up,
  /// `notFound` when somebody else has deleted the service.
  func wait(for start: ServiceProgress) async throws {
    var progress = start
    var printer = ProgressPrinter.standardError()
    defer { printer.finish() }
    var logged = Set<String>()
    var settling: Task<Void, any Error>?
    defer { settling?.cancel() }
    let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
    try await withThrowingTaskGroup(of: Void.self) { group in
      let (inputs, send) = AsyncStream.makeStream(of: Input.self)
      group.addTask {
        do { try await watch(send) } catch { send.yield(.failed(error)) }
      }
      group.addTask {
        while true {
          try await Task.sleep(for: .milliseconds(500))
          send.yield(.tick)
        }
      }
      group.addTask { for await _ in signals { send.yield(.interrupted) } }
      group.addTask {
        try await Task.sleep(for: timeout)
        send.yield(.timedOut)
      }
      defer { group.cancelAll() }
      for await input in inputs {
        switch input {
        case .change(let change):
          let task = progress.apply(change, now: TimeText.now())
          // The watch begins with the service's past tasks too, whose failures are not this change's.
          if let task, progress.synced || task.desiredState == .running { await report(task, &printer, &logged) }
        case .tick:
          guard progress.lacksReason || progress.hasOtherSize || progress.wanted.contains(where: \.control.stopped),
            let service = await look(&progress, &printer), progress.goal != .gone
          else { break }
          if service.control.stopped { return printer.change(service.stoppedNote, matters: true) }
          if let next = service.nextRunWords { return printer.change("\(progress.name): \(next)", matters: true) }
        case .ended:
          if progress.goal == .gone { return }
          throw WarrenError(.notFound, "\(progress.name) was deleted meanwhile; see 'warren events'")
        case .failed(let error): throw error
        case .interrupted: throw interruption(progress)
        case .timedOut: throw timeoutError(progress)
        }
        let now = TimeText.now()
        if progress.synced { draw(progress, now: now, &printer) }
        settling?.cancel()
        if progress.isConverged(now: now) {
          let left = progress.settling(now: now)
          if left <= .zero { return }
          settling = Task {
            try await Task.sleep(for: left)
            send.yield(.tick)
          }
        }
        if let task = progress.givenUp(now: now) { throw gaveUp(task) }
      }
    }
  }

  /// Follows the tasks; a lost connection is taken up again, since the watch starts with everything there is.
  private func watch(_ send: AsyncStream<Input>.Continuation) async throws {
    var request = Warren_V1_WatchTasksRequest()
    request.service = serviceID
    while !Task.isCancelled {
      do {
        try await client.stream { [request] stub in
          try await stub.watchTasks(request) { response in
            for try await change in response.messages { send.yield(.change(change)) }
          }
        }
      } catch let error where ErrorKind(error) == .notFound {
        send.yield(.ended)
        return
      } catch let error where ErrorKind(error) == .unavailable {}
      // The daemon may be restarting.
      try await Task.sleep(for: .milliseconds(300))
    }
  }

  /// The watch says nothing of what a service waits for, nor that somebody else has scaled it meanwhile.
  private func look(_ progress: inout ServiceProgress, _ printer: inout ProgressPrinter) async -> Warren_V1_Service? {
    guard let service = try? await client.service(serviceID, .limited(to: .seconds(2))) else { return nil }
    if case .replicated(let mode) = service.spec.mode, progress.goal != .gone {
      progress.goal = .running(replicas: Int(mode.replicas))
    }
    guard service.waitingFor != progress.waitingFor else { return service }
    progress.waitingFor = service.waitingFor
    if !service.waitingFor.isEmpty { printer.change("\(progress.name): \(service.waitingWords)") }
    return service
  }

  private func draw(_ progress: ServiceProgress, now: Google_Protobuf_Timestamp, _ printer: inout ProgressPrinter) {
    let reason = progress.reasons(now: now).first
    if progress.goal == .gone {
      let left = progress.tasks.count
      printer.show(name: progress.name, done: 0, of: left, count: "\(counted(left, "task")) left", reason: reason)
    } else {
      let (running, desired) = (progress.running(now: now), progress.desired)
      let count = "\(running)/\(desired) running"
      printer.show(name: progress.name, done: running, of: desired, count: count, reason: reason)
    }
  }

  /// Tells what happened to a task; the first time its container ends, with the last lines it wrote.
  private func report(_ task: Warren_V1_Task, _ printer: inout ProgressPrinter, _ logged: inout Set<String>) async {
    if task.status.message == ExitStatus.stoppedOnRequest { return }
    let troubled = task.desiredState == .running && [.waiting, .failed, .rejected].contains(task.status.state)
    if !task.status.isUp { printer.change("\(task.displayName): \(task.status.words)", matters: troubled) }
    if task.desiredState == .running, task.status.health.state == .unhealthy, logged.insert(task.id).inserted {
      printer.change("\(task.displayName) fails its health check: \(task.status.health.output)", matters: true)
      for line in task.status.health.lastLines { printer.change("  \(task.displayName) | \(line)", matters: true) }
    }
    guard troubled, task.status.hasLastExit, logged.insert(task.id).inserted else { return }
    var request = Warren_V1_ServiceLogsRequest()
    request.task = task.id
    request.tail = 5
    let lines = try? await client.stream { [request] stub in
      try await stub.serviceLogs(request, options: .limited(to: .seconds(2))) { response in
        try await response.messages.reduce(into: [String]()) { $0.append(String(decoding: $1.line, as: UTF8.self)) }
      }
    }
    for line in lines ?? [] { printer.change("  \(task.displayName) | \(line)", matters: true) }
  }

  private func interruption(_ progress: ServiceProgress) -> WarrenError {
    let rest =
      progress.goal == .gone ? "the service's deletion continues" : "the service stays as declared and keeps converging"
    return WarrenError(
      .cancelled, "stopped waiting for \(progress.name); \(rest); see 'warren service ps \(progress.name)'")
  }

  private func timeoutError(_ progress: ServiceProgress) -> WarrenError {
    let reasons = progress.reasons(now: TimeText.now())
    let why = reasons.isEmpty ? "nothing was reported" : reasons.prefix(3).joined(separator: ", ")
    let state =
      progress.goal == .gone
      ? "\(progress.tasks.count) tasks left" : "\(progress.running(now: TimeText.now()))/\(progress.desired) running"
    return WarrenError(
      .deadlineExceeded,
      "\(progress.name) did not converge in \(DurationText.format(timeout)) (\(state)); \(why); it continues; see 'warren service ps \(progress.name)'"
    )
  }

  private func gaveUp(_ task: Warren_V1_Task) -> WarrenError {
    WarrenError(
      .internalError,
      "\(task.displayName) failed and its restart policy allows no further attempt; \(task.status.message); see 'warren service logs \(task.serviceName)'"
        + ", run it again with 'warren service update \(task.serviceName) --force'"
    )
  }
}

extension WarrenClient {
  func wait(for service: Warren_V1_Service, until goal: ServiceProgress.Goal, _ options: GlobalOptions) async throws {
    try await ConvergenceWait(client: self, serviceID: service.id, timeout: options.convergenceTimeout)
      .wait(for: ServiceProgress(name: service.spec.name, goal: goal))
  }
}
