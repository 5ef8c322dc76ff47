import ClusterModel
import CommandKit
import ServiceLifecycle
import UnixSignals
import WarrenAPI
import WarrenProto

/// Asks the managers for their verdict on a stack's deploy until they have one.
struct VerdictWait {
  let client: WarrenClient
  let options: GlobalOptions
  let services: [Warren_V1_Service]
  /// The command that undoes the whole deploy, if there is one.
  let wayBack: String?
  var untilStarted = false

  private enum Input: Sendable {
    case verdict(Warren_V1_CheckDeployResponse)
    case progressEnded
    case timedOut
    case failed(any Error)
  }

  /// - Parameter progress: shows the services coming up, and returns when they are. A failure cancels it.
  func wait(showing progress: @escaping @Sendable () async throws -> Void) async throws {
    let verdict = try await finalVerdict(progress)
    guard let first = verdict.failures.first else { return Terminal.notes(verdict.notes) }
    for failure in verdict.failures { Self.printLastLines(of: failure) }
    for failure in verdict.failures.dropFirst() { Terminal.note(TextTable.singleLine("error: \(failure.text)")) }
    throw WarrenError(.failedPrecondition, first.text + (wayBack.map { ", or go back with '\($0)'" } ?? ""))
  }

  private func finalVerdict(
    _ progress: @escaping @Sendable () async throws -> Void
  ) async throws -> Warren_V1_CheckDeployResponse {
    let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
    let deadline = ContinuousClock.now + options.convergenceTimeout
    let (inputs, send) = AsyncStream.makeStream(of: Input.self)
    return try await withThrowingTaskGroup(of: Void.self) { group in
      defer { group.cancelAll() }
      group.addTask {
        do {
          try await progress()
          send.yield(.progressEnded)
          try await Task.sleep(until: deadline)
          send.yield(.timedOut)
        } catch { send.yield(.failed(error)) }
      }
      group.addTask {
        do { try await poll(send) } catch { send.yield(.failed(error)) }
      }
      group.addTask {
        let message = "stopped waiting; all services stay as declared and go on converging; see 'warren service list'"
        for await _ in signals { send.yield(.failed(WarrenError(.cancelled, message))) }
      }
      var hasProgressEnded = false
      var waiting: [Warren_V1_DeployProblem] = []
      for await input in inputs {
        switch input {
        case .verdict(let verdict):
          waiting = verdict.waiting
          if !verdict.failures.isEmpty || hasProgressEnded && waiting.isEmpty { return verdict }
        case .progressEnded: hasProgressEnded = true
        case .timedOut:
          waiting.forEach(Self.printLastLines)
          throw timeoutError(waiting)
        case .failed(let error):
          if ContinuousClock.now >= deadline { waiting.forEach(Self.printLastLines) }
          throw error
        }
      }
      throw CancellationError()
    }
  }

  private func poll(_ send: AsyncStream<Input>.Continuation) async throws {
    var request = Warren_V1_CheckDeployRequest()
    request.serviceIds = services.map(\.id)
    request.waitForNodes = options.timeout != nil
    request.untilStarted = untilStarted
    while true {
      do {
        let verdict = try await client.call { [request] in try await $0.checkDeploy(request) }
        if !request.hasSince { request.since = verdict.checkedAt }
        send.yield(.verdict(verdict))
      } catch let error as WarrenError where error.code == .unimplemented {
        // With a manager of 0.2.0 the progress alone decides.
        send.yield(.verdict(Warren_V1_CheckDeployResponse()))
      } catch  where ErrorKind(error) == .unavailable {}
      try await Task.sleep(for: .milliseconds(250))
    }
  }

  private func timeoutError(_ waiting: [Warren_V1_DeployProblem]) -> WarrenError {
    let reasons = waiting.isEmpty ? ["the managers gave no verdict"] : waiting.prefix(3).map(\.text)
    return WarrenError(
      .deadlineExceeded,
      "the deploy did not finish within \(DurationText.format(options.convergenceTimeout)); "
        + "\(reasons.joined(separator: ", ")); it goes on, see 'warren service list'")
  }

  private static func printLastLines(of problem: Warren_V1_DeployProblem) {
    for line in problem.lastLines { Terminal.note("  " + TextTable.singleLine("\(problem.name) | \(line)")) }
  }
}

extension Warren_V1_DeployProblem {
  var text: String { "\(name) \(message)" }
}
