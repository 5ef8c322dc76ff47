/// How an attempt of a task ended.
package struct ExitStatus: Hashable, Sendable {
  /// Described at `ExitCause` in api/proto/tasks.proto.
  package enum Cause: UInt8, Sendable, CaseIterable, Codable {
    case other = 1
    case exited, outOfMemory, couldNotStart, unhealthy, timedOut, stoppedOnRequest, lostLease, lostWithMachine
  }

  /// Also the message of a task that is stopped.
  package static let stoppedOnRequest = "stopped on request"

  package static let mostLastLines = 10
  package static let longestLastLine = 240

  /// 128 + n after a death by signal n; -1 when the process never started.
  package var code: Int32
  package var cause: Cause
  /// For people. Managers and clients before 0.4.0 still decide by the words in `Cause.init(legacyReason:)`.
  package var reason: String
  package var at: Timestamp
  /// Of its log, when it failed.
  package var lastLines: [String] = []
  package var unknown = UnknownFields()

  package init(code: Int32, cause: Cause = .exited, reason: String, at: Timestamp) {
    self.code = code
    self.cause = cause
    self.reason = reason
    self.at = at
  }

  /// Whether the container itself, or its configuration, caused it.
  package var isOwnFault: Bool { ![.lostWithMachine, .stoppedOnRequest, .lostLease].contains(cause) }

  /// It exited with 0 by itself.
  package var isClean: Bool { cause == .exited && code == 0 }
}

extension ExitStatus.Cause {
  /// For reports and stored data of releases before 0.4.0, which have only the text.
  package init(legacyReason reason: String) {
    self =
      switch reason {
      case "stopped on request": .stoppedOnRequest
      case "stopped because its node lost the lease on its data": .lostLease
      case "lost when its machine went down": .lostWithMachine
      // These two quote other programs, so they come before the test of the suffix.
      case _ where reason.hasPrefix("could not start: "): .couldNotStart
      case _ where reason.hasPrefix("unhealthy"): .unhealthy
      case _ where reason.hasPrefix("timed out"): .timedOut
      case _ where reason.hasSuffix("out of memory"): .outOfMemory
      case _ where reason.hasPrefix("exited") || reason.hasPrefix("killed by "): .exited
      default: .other
      }
  }
}
