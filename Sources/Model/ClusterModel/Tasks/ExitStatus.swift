/// How an attempt of a task ended.
package struct ExitStatus: Hashable, Sendable {
  /// Described at `ExitCause` in api/proto/tasks.proto.
  package enum Cause: UInt8, Sendable, CaseIterable, Codable {
    case other = 1
    case exited, outOfMemory, couldNotStart, unhealthy, timedOut, stoppedOnRequest, lostLease, lostWithMachine
  }

  /// The `reason` text for the cause `stoppedOnRequest`. It is also the status message of a stopped task.
  package static let stoppedOnRequest = "stopped on request"

  package static let mostLastLines = 10
  package static let longestLastLine = 240

  /// The exit code: 128 + n if signal n killed the process, and -1 if the process never started.
  package var code: Int32
  package var cause: Cause
  /// The reason, for display. Events and old records have only this text, so the wording that
  /// `Cause.init(legacyReason:)` matches must not change.
  package var reason: String
  package var at: Timestamp
  /// The last lines of the container's log, if the attempt failed.
  package var lastLines: [String] = []
  /// How many of the container's processes the kernel killed for lack of memory. This is not sent to managers.
  package var memoryKills = 0
  package var unknown = UnknownFields()

  package init(code: Int32, cause: Cause = .exited, reason: String, at: Timestamp) {
    self.code = code
    self.cause = cause
    self.reason = reason
    self.at = at
  }

  /// Whether the container or its configuration caused the exit. False for a machine crash, lost lease or stop request.
  package var isOwnFault: Bool { ![.lostWithMachine, .stoppedOnRequest, .lostLease].contains(cause) }

  package var isCrash: Bool { isOwnFault && !isClean }

  /// Whether the process exited by itself with code 0.
  package var isClean: Bool { cause == .exited && code == 0 }
}

extension ExitStatus.Cause {
  /// Derives the cause from the reason's text. Reports and stored data from before 0.4.0 have no cause field.
  package init(legacyReason reason: String) {
    self =
      switch reason {
      case "stopped on request": .stoppedOnRequest
      case "stopped because its node lost the lease on its data": .lostLease
      case "lost when its machine went down": .lostWithMachine
      // The next two reasons quote other programs and may end in any text, so match them before `out of memory`.
      case _ where reason.hasPrefix("could not start: "): .couldNotStart
      case _ where reason.hasPrefix("unhealthy"): .unhealthy
      case _ where reason.hasPrefix("timed out"): .timedOut
      case _ where reason.hasSuffix("out of memory"): .outOfMemory
      case _ where reason.hasPrefix("exited") || reason.hasPrefix("killed by "): .exited
      default: .other
      }
  }
}
