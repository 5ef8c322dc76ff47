import ClusterModel
import CommandKit
import NIOConcurrencyHelpers
import WarrenAPI
import WarrenProto

/// Asks the leader for its verdict until that is final, and shows the progress that comes with it.
struct VerdictWait {
  private typealias Verdict = Warren_V1_CheckDeployResponse

  private let client: WarrenClient
  private let options: GlobalOptions
  private let rolling: [ApplyResult]
  /// An older leader ignores its `watch`, so a command that sets one requires `FeatureLevel.verification` first.
  var request = Warren_V1_CheckDeployRequest()
  /// False for a caller that handles SIGINT and SIGTERM itself.
  var endsOnSignal = true

  init(
    for services: [Warren_V1_Service] = [], rolling: [ApplyResult] = [], _ client: WarrenClient,
    _ options: GlobalOptions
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

  /// - Parameter rolledOut: called at the end for each rollout that has succeeded, also when another service has not.
  func wait(rolledOut: (ApplyResult) -> Void = { _ in }) async throws {
    let verdict = try await finalVerdict()
    let succeeded = Set(verdict.progress.filter(\.succeeded).map(\.name))
    for var result in rolling where succeeded.contains(result.service.spec.name) {
      result.service = try await client.service(result.service.id, options.callOptions)
      rolledOut(result)
    }
    guard let first = verdict.failures.first else { return Terminal.notes(verdict.notes) }
    verdict.failures.flatMap(\.logLines).forEach(Terminal.note)
    for failure in verdict.failures.dropFirst() { Terminal.safeNote("error: \(failure.text)") }
    let wayBack = first.complete || request.watch.wayBack.isEmpty ? "" : ", or go back with '\(request.watch.wayBack)'"
    throw WarrenError(.failedPrecondition, first.text + wayBack)
  }

  private func finalVerdict() async throws -> Verdict {
    let stopped = "stopped waiting; all services stay as declared and keep converging; see 'warren service list'"
    let latest = NIOLockedValueBox(Verdict())
    let wait: @Sendable () async throws -> Verdict = {
      try await withDeadline(options.convergenceTimeout) {
        try await poll { new in latest.withLockedValue { $0 = new } }
      }
    }
    do {
      guard endsOnSignal else { return try await wait() }
      return try await untilInterrupted(with: WarrenError(.cancelled, stopped), reportsSignal: false, wait)
    } catch is DeadlineExceeded {
      let verdict = latest.withLockedValue { $0 }
      if !verdict.failures.isEmpty { return verdict }
      verdict.waiting.flatMap(\.logLines).forEach(Terminal.note)
      let reasons = verdict.waiting.isEmpty ? ["the managers sent no result"] : verdict.waiting.prefix(3).map(\.text)
      throw WarrenError(
        .deadlineExceeded,
        "the deploy did not finish within \(DurationText.format(options.convergenceTimeout)); "
          + "\(reasons.joined(separator: ", ")); it continues; see 'warren service list'")
    }
  }

  private func poll(_ observe: (Verdict) -> Void) async throws -> Verdict {
    var request = request
    var display = Display()
    var pause = Duration.zero
    while true {
      do {
        let verdict = try await client.call { [request] in try await $0.checkDeploy(request) }
        if !request.hasSince { request.since = verdict.checkedAt }
        observe(verdict)
        display.show(verdict.progress)
        if verdict.waiting.isEmpty || !verdict.failures.isEmpty && !verdict.keepWaiting { return verdict }
      } catch  where ErrorKind(error) == .unavailable {}
      pause = min(pause + .milliseconds(25), .milliseconds(250))
      try await Task.sleep(for: pause)
    }
  }

  /// A bar for each service that had to be waited for.
  private struct Display {
    private var printers: [String: ProgressPrinter] = [:]
    /// The lines that were shown, and the names of the tasks whose logs were.
    private var shown: Set<String> = []

    mutating func show(_ services: [Warren_V1_DeployProgress]) {
      if printers.isEmpty {
        let names = services.filter { !$0.succeeded }.map(\.name)
        let board = ProgressBoard.standardError(count: names.count)
        for (index, name) in names.enumerated() { printers[name] = ProgressPrinter(on: board, at: index) }
      }
      for service in services {
        guard var printer = printers[service.name] else { continue }
        for step in service.steps where shown.insert(step).inserted { printer.change(step) }
        for setback in service.setbacks where shown.insert(setback.text).inserted {
          let log = !setback.lastLines.isEmpty && shown.insert(setback.name).inserted ? setback.logLines : []
          for line in [setback.text] + log { printer.change(line, matters: true) }
        }
        printer.show(
          name: service.name, done: Int(service.done), of: Int(service.total),
          count: "\(service.done)/\(service.total) \(service.verb)",
          reason: service.setbacks.first?.text ?? service.steps.first)
        printers[service.name] = printer
      }
    }
  }
}

extension Warren_V1_DeployProblem {
  var text: String { complete ? message : "\(name) \(message)" }
  fileprivate var logLines: [String] { lastLines.map { "  " + TextTable.singleLine("\(name) | \($0)") } }
}
