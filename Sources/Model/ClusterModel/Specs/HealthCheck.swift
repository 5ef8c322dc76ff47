/// How a worker checks whether a task's program is healthy.
package struct HealthCheck: Hashable, Sendable {
  package enum Probe: Hashable, Sendable {
    /// Runs a command in the container. Succeeds if the command exits with 0.
    case exec([String])
    /// Sends an HTTP GET. Succeeds if the status is 200…399.
    case http(port: UInt16, path: String)
    /// Succeeds if a TCP connection is accepted.
    case tcp(port: UInt16)
    /// Calls `grpc.health.v1.Health/Check` for `service`, or for the whole server if that is empty. Succeeds on
    /// `SERVING`. See https://github.com/grpc/grpc/blob/master/doc/health-checking.md.
    case grpc(port: UInt16, service: String)
  }

  package var probe: Probe
  /// The time from the end of one probe to the start of the next.
  package var interval: Duration = .seconds(10)
  /// A probe that takes longer has failed.
  package var timeout: Duration = .seconds(3)
  /// The number of consecutive failures that make the task unhealthy.
  package var retries = 3
  /// The time after the container's start in which failures do not count, unless the check has already succeeded.
  package var startPeriod: Duration = .zero
  /// The probe interval until the first success. A short value does not use up `retries` sooner, because at most one
  /// failure is counted per `interval`.
  package var startInterval: Duration = .seconds(1)
  /// Whether liveness failures are ignored until the check has passed once. This keeps a slow first start, such as one
  /// that imports data, from being cut short by a restart.
  package var waitsForFirstSuccess = false
  package var unknown = UnknownFields()

  package init(_ probe: Probe) { self.probe = probe }
}

/// The result of one probe.
package struct ProbeOutcome: Hashable, Sendable {
  package var isSuccess: Bool
  /// The details of a failure: the HTTP status and the start of the body, the command's output, or the connection
  /// error. One line of at most `longestOutput` bytes.
  package var output: String
  /// The last lines of the container's log, if the probe failed.
  package var lastLines: [String] = []
  /// False if the node could not start the check's command. Such a result says nothing about the container's health.
  package var hasStarted = true

  package static let longestOutput = 1024

  package init(isSuccess: Bool, output: String) {
    self.isSuccess = isSuccess
    self.output = output
  }

  /// Collapses any text into one line of at most `longestOutput` bytes.
  package static func line(_ text: String) -> String {
    let words = text.unicodeScalars.prefix(longestOutput).split {
      $0.properties.isWhitespace || $0.properties.generalCategory == .control
    }
    return words.map { String($0) }.joined(separator: " ").clipped(toBytes: longestOutput)
  }
}
