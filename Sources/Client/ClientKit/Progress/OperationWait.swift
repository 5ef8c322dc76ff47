package import ClusterModel
import CommandKit
import GRPCCore
import ServiceLifecycle
import UnixSignals
package import WarrenAPI
package import WarrenProto

/// Shows the progress of a long-running cluster operation. The operation continues even if this client exits.
package struct OperationWait {
  let client: WarrenClient
  /// The time limit for the wait; nil means none.
  let timeout: Duration?
  /// Returns extra lines to print for the operation's current state. A line is printed only the first time.
  package var notes: @Sendable (ClusterOperation) -> [String] = { _ in [] }

  package init(client: WarrenClient, timeout: Duration?) {
    self.client = client
    self.timeout = timeout
  }

  /// How long to keep retrying while no manager answers. It is long enough for a cluster's only manager to restart.
  private static let outageLimit = Duration.seconds(60)
  private static let progressInterval = Duration.milliseconds(200)

  /// Waits for an operation. Ctrl-C and the timeout end only the wait, not the operation.
  /// - Returns: the finished operation, whatever its result.
  package func wait(for started: Warren_V1_Operation) async throws -> ClusterOperation {
    let operation = try ClusterOperation(wire: started)
    let stopped = Self.stoppedWaiting(for: operation, .cancelled, "stopped waiting")
    do {
      return try await untilInterrupted(with: stopped, reportsSignal: false) { try await followInTime(started) }
    } catch is DeadlineExceeded {
      throw Self.stoppedWaiting(for: operation, .deadlineExceeded, lateness)
    }
  }

  /// Starts an operation and waits for it. Ctrl-C and the timeout cancel the operation.
  /// - Parameter start: starts the operation. It is called after the signal handlers are set, so no signal is missed.
  /// - Returns: the finished operation, whatever its result.
  package func run(_ start: () async throws -> Warren_V1_Operation) async throws -> ClusterOperation {
    let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
    let started = try await start()
    let operation = try ClusterOperation(wire: started)
    return try await withCancellation(
      when: {
        var hasCancelled = false
        for await signal in signals {
          if hasCancelled {
            return WarrenError(.cancelled, "the \(operation.title) is being cancelled; see: warren operation list")
          }
          guard signal == .sigint else {
            return Self.stoppedWaiting(for: operation, .cancelled, "stopped waiting").exiting(for: signal)
          }
          hasCancelled = true
          if try await cancel(operation).step == .cleaningUp {
            return WarrenError(.cancelled, "stopped waiting; the \(operation.title) is past cancelling, and completes")
          }
        }
        throw CancellationError()
      },
      {
        do { return try await followInTime(started) } catch is DeadlineExceeded {
          let ended = try await follow(try await cancel(operation))
          guard ended.state == .cancelled else { return ended }
          throw WarrenError(.deadlineExceeded, "\(lateness); \(ended.cancellationText)")
        }
      })
  }

  private var lateness: String { "not done within \(DurationText.format(timeout ?? .zero))" }

  private func cancel(_ operation: ClusterOperation) async throws -> Warren_V1_Operation {
    do { return try await client.cancelOperation(operation.id.rawValue, Self.callOptions) } catch {
      throw Self.stoppedWaiting(for: operation, .unavailable, "no manager took the cancellation")
    }
  }

  /// Follows the operation without trapping SIGINT and SIGTERM, which the caller handles.
  /// - Throws: `DeadlineExceeded` after the timeout.
  package func followInTime(_ first: Warren_V1_Operation) async throws -> ClusterOperation {
    guard let timeout else { return try await follow(first) }
    return try await withDeadline(timeout) { try await follow(first) }
  }

  private func follow(_ first: Warren_V1_Operation) async throws -> ClusterOperation {
    let bar = TransferBar(first.subject)
    defer { bar.finish() }
    let clock = ContinuousClock()
    var nextCall = clock.now
    var lastAnswer = clock.now
    var answer = first
    var printed: Set<String> = []
    while true {
      let operation = try ClusterOperation(wire: answer)
      for note in notes(operation) where printed.insert(note).inserted {
        bar.finish()
        Terminal.safeNote(note)
      }
      if operation.isFinished { return operation }
      bar.show(answer.progress, answer.doneBytes, of: answer.totalBytes)
      // This pauses only after an error.
      try await clock.sleep(until: nextCall)
      nextCall = clock.now + Self.progressInterval
      do {
        answer = try await client.operation(first.id, wait: Self.progressInterval, Self.callOptions)
        lastAnswer = clock.now
      } catch let error as WarrenError where [.unavailable, .deadlineExceeded].contains(error.code) {
        guard clock.now < lastAnswer + Self.outageLimit else {
          throw Self.stoppedWaiting(for: operation, .unavailable, error.message)
        }
      }
    }
  }

  private static var callOptions: CallOptions { .limited(to: .seconds(5)) }

  private static func stoppedWaiting(
    for operation: ClusterOperation, _ code: WarrenError.Code, _ reason: String
  ) -> WarrenError {
    WarrenError(code, "\(reason); the \(operation.title) continues; see: warren operation list")
  }
}

extension ClusterOperation {
  /// Prints which objects the operation deleted, and notes about the objects that remain.
  /// - Parameter isText: if false, nothing is printed to standard output, which is reserved for JSON or ids.
  package func printCleanup(isText: Bool) {
    for finding in findings {
      if finding.kind == .deleted, finding.object.kind != .volume {
        let noun = "\(finding.object.kind)".capitalizedFirst
        if isText { Terminal.safeLine("✓ \(noun) deleted: \(finding.object.name)") }
      } else {
        finding.printNote()
      }
    }
  }
}

extension Finding {
  package var isAboutAccess: Bool { [.portYielded, .portAudience, .notPublished].contains(kind) }

  package var note: String {
    "\(severity == .warning ? "warning" : "note"): \(position.isEmpty ? "" : "\(position): ")\(text)"
  }

  package func printNote() { Terminal.safeNote(note) }
}

extension [Finding] {
  package init(wire: [Warren_V1_Finding]) throws { self = try wire.map(Finding.init(wire:)) }

  package func printAboutData() {
    for finding in self where finding.isAboutData || finding.isAboutAccess { finding.printNote() }
  }
}

extension String {
  package var capitalizedFirst: String { prefix(1).uppercased() + dropFirst() }
}
