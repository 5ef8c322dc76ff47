import ClusterModel
import CommandKit
import GRPCCore
import ServiceLifecycle
import UnixSignals
import WarrenAPI
import WarrenProto

/// Follows an operation with a progress bar. The operation does not depend on it: only Ctrl-C may cancel it.
struct OperationWait {
  let client: WarrenClient
  /// Nil waits for as long as it takes.
  let timeout: Duration?

  /// For how long no manager may answer. An election takes far less; a restart of the only manager may not.
  private static let outageLimit = Duration.seconds(60)

  /// For an operation that goes on after Ctrl-C.
  /// - Returns: the operation when it has finished, whatever its result.
  func wait(for operation: Warren_V1_Operation) async throws -> ClusterOperation {
    let stopped = Self.stoppedWaiting(for: try ClusterOperation(wire: operation), .cancelled, "stopped waiting")
    return try await untilInterrupted(with: stopped) { try await follow(operation) }
  }

  /// For an operation that Ctrl-C cancels.
  /// - Parameter start: called once the signals are trapped, so that none is missed.
  /// - Returns: the operation when it has finished, whatever its result.
  func run(_ start: () async throws -> Warren_V1_Operation) async throws -> ClusterOperation {
    let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
    let started = try await start()
    let operation = try ClusterOperation(wire: started)
    return try await withCancellation(
      when: {
        var hasCancelled = false
        for await signal in signals {
          guard signal == .sigint, !hasCancelled else {
            return Self.stoppedWaiting(for: operation, .cancelled, "stopped waiting")
          }
          hasCancelled = true
          guard let cancelled = try? await client.cancelOperation(started.id, Self.callOptions) else {
            return Self.stoppedWaiting(for: operation, .cancelled, "no manager took the cancellation")
          }
          if cancelled.step == .cleaningUp {
            return WarrenError(.cancelled, "stopped waiting; the \(operation.title) is past cancelling, and completes")
          }
        }
        throw CancellationError()
      }, { try await follow(started) })
  }

  private func follow(_ first: Warren_V1_Operation) async throws -> ClusterOperation {
    let bar = TransferBar(first.subject)
    defer { bar.finish() }
    let clock = ContinuousClock()
    let deadline = timeout.map { clock.now + $0 }
    var backoff = ExponentialBackoff(.milliseconds(10)...(.milliseconds(200)))
    var lastAnswer = clock.now
    var answer = first
    while true {
      let operation = try ClusterOperation(wire: answer)
      if operation.isFinished { return operation }
      bar.show(answer.progress, answer.doneBytes, of: answer.totalBytes)
      if let deadline, let timeout, clock.now >= deadline {
        throw Self.stoppedWaiting(for: operation, .deadlineExceeded, "not done within \(DurationText.format(timeout))")
      }
      try await clock.sleep(for: backoff.next())
      do {
        answer = try await client.operation(first.id, Self.callOptions)
        lastAnswer = clock.now
      } catch let error as WarrenError where [.unavailable, .deadlineExceeded].contains(error.code) {
        guard clock.now < lastAnswer + Self.outageLimit else {
          throw Self.stoppedWaiting(for: operation, .unavailable, error.message)
        }
      }
    }
  }

  private static var callOptions: CallOptions {
    var options = CallOptions.defaults
    options.timeout = .seconds(5)
    return options
  }

  private static func stoppedWaiting(
    for operation: ClusterOperation, _ code: WarrenError.Code, _ reason: String
  ) -> WarrenError {
    WarrenError(code, "\(reason); the \(operation.title) goes on; see: warren operation list")
  }
}

extension ClusterOperation {
  /// - Throws: why it failed, or that it was cancelled.
  func requireSuccess() throws(WarrenError) {
    if let failure { throw failure.error }
    guard state == .cancelled else { return }
    let rest = kind == .drainNode ? "the node is not drained, and the other volumes stay" : "nothing more is changed"
    let result = kind == .moveVolume ? "the volume stays where it was" : rest
    throw WarrenError(.cancelled, "the \(title) was cancelled; \(result)")
  }

  /// Prints what it has deleted, kept and left behind.
  /// - Parameter isText: false keeps standard output free for JSON or ids.
  func printCleanup(isText: Bool) {
    for finding in findings {
      if finding.kind == .deleted, finding.object.kind != .volume {
        let noun = "\(finding.object.kind)".capitalizedFirst
        if isText { Terminal.line(TextTable.singleLine("✓ \(noun) deleted: \(finding.object.name)")) }
      } else {
        finding.printNote()
      }
    }
  }
}

extension Finding {
  func printNote() {
    let place = position.isEmpty ? "" : "\(position): "
    Terminal.note(TextTable.singleLine("\(severity == .warning ? "warning" : "note"): \(place)\(text)"))
  }
}

extension String {
  var capitalizedFirst: String { prefix(1).uppercased() + dropFirst() }
}
