package import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import NIOConcurrencyHelpers
package import WarrenAPI
package import WarrenProto

/// Polls the leader until its verdict is final, and shows the progress that each answer reports.
package struct VerdictWait {
  typealias Verdict = Warren_V1_CheckDeployResponse

  private static let firstPause = Duration.milliseconds(30)
  private static let longestPause = Duration.milliseconds(250)

  private let client: WarrenClient
  private let options: ClientSettings
  private let rolling: [ApplyResult]
  /// The request that each poll sends.
  package var request = Warren_V1_CheckDeployRequest()
  /// Whether SIGINT and SIGTERM end the wait. Set this to false if the caller handles them.
  package var endsOnSignal = true
  var subject = VerdictSubject.deploy
  var showsProgress = true

  package init(
    for services: [Warren_V1_Service] = [], rolling: [ApplyResult] = [], _ client: WarrenClient,
    _ options: ClientSettings
  ) {
    self.client = client
    self.options = options
    self.rolling = rolling
    request.serviceIds = services.map(\.id)
    request.waitForNodes = options.timeout != nil
    for service in rolling.map(\.service) {
      if service.hasRollout {
        request.watch.rollouts[service.id] = service.rollout
      } else {
        request.serviceIds.append(service.id)
      }
    }
    if services.isEmpty { request.watch.lenient = true }
  }

  /// - Parameter rolledOut: called at the end for each successful rollout, even if another service has failed.
  package func wait(rolledOut: (ApplyResult) -> Void = { _ in }) async throws {
    _ = try await successfulVerdict(rolledOut: rolledOut)
  }

  /// Waits as `wait` does, and returns the last verdict.
  func successfulVerdict(rolledOut: (ApplyResult) -> Void = { _ in }) async throws -> Verdict {
    let seen = try await finalVerdict()
    let verdict = seen.verdict
    let succeeded = Set(verdict.progress.filter(\.succeeded).map(\.name))
    for var result in rolling where succeeded.contains(result.service.spec.name) {
      result.service = try await client.service(result.service.id, options.callOptions)
      rolledOut(result)
    }
    guard let first = verdict.failures.first else {
      Terminal.notes(verdict.notes)
      return verdict
    }
    printLogs(of: verdict.failures, after: seen)
    for failure in verdict.failures.dropFirst() { Terminal.safeNote("error: \(failure.text)") }
    let wayBack = first.complete || request.watch.wayBack.isEmpty ? "" : ", or go back with '\(request.watch.wayBack)'"
    throw WarrenError(.failedPrecondition, first.text + wayBack)
  }

  private struct Seen {
    var verdict = Verdict()
    var printedLogLines: Set<String> = []
  }

  /// Prints the log lines of the problems. A deploy repeats lines that it has already shown, because the output of
  /// other services has buried them.
  private func printLogs(of problems: [Warren_V1_DeployProblem], after seen: Seen) {
    for line in problems.flatMap(\.logLines) where subject.service == nil || !seen.printedLogLines.contains(line) {
      Terminal.note(line)
    }
  }

  private func finalVerdict() async throws -> Seen {
    let latest = NIOLockedValueBox(Seen())
    let wait: @Sendable () async throws -> Void = {
      try await withDeadline(options.convergenceTimeout) {
        try await poll { new in latest.withLockedValue { $0 = new } }
      }
    }
    do {
      if endsOnSignal {
        try await untilInterrupted(with: subject.interruption, reportsSignal: false, wait)
      } else {
        try await wait()
      }
      return latest.withLockedValue { $0 }
    } catch is DeadlineExceeded {
      let seen = latest.withLockedValue { $0 }
      if !seen.verdict.failures.isEmpty { return seen }
      printLogs(of: seen.verdict.waiting, after: seen)
      throw subject.timeout(after: options.convergenceTimeout, seen.verdict)
    }
  }

  /// Asks for the verdict until it is final. The leader holds each answer back until it has news. The growing pauses
  /// are for the time without a leader.
  private func poll(_ observe: (Seen) -> Void) async throws {
    var request = request
    var display = VerdictDisplay(isForOneService: subject.service != nil)
    var pause = Duration.zero
    while true {
      let askedAt = ContinuousClock.now
      pause = min(pause + Self.firstPause, Self.longestPause)
      if let verdict = try await ask(request) {
        if !request.hasSince { request.since = verdict.checkedAt }
        if showsProgress { display.show(verdict) }
        observe(Seen(verdict: verdict, printedLogLines: display.printedLogLines))
        if verdict.waiting.isEmpty || !verdict.failures.isEmpty && !verdict.keepWaiting { return }
        if verdict.progress != request.previous.progress { pause = Self.firstPause }
        request.previous = verdict
      }
      try await Task.sleep(until: askedAt + pause)
    }
  }

  /// Returns nil while the leader cannot be reached.
  private func ask(_ request: Warren_V1_CheckDeployRequest) async throws -> Verdict? {
    do {
      return try await client.call { try await $0.checkDeploy(request) }
    } catch  where ErrorKind(error) == .unavailable {
      // When waiting for a rollout, fail with exit code 5 if no manager answers at all. Scripts rely on that code.
      if case .rollout(let service) = subject { _ = try await client.service(service.id, .defaults) }
      return nil
    }
  }
}

extension Warren_V1_DeployProblem {
  var logLines: [String] { lastLines.map { "  " + TextTable.singleLine("\(name) | \($0)") } }
}
