import ClusterModel
package import GRPCCore
package import WarrenProto

/// Streams the logs of a service or task. No line is delivered twice, even after a reconnect or in a later `run`.
package struct LogSubscription: Sendable {
  /// A function that connects to the cluster and calls `body` with the client.
  package typealias Connect = @Sendable (_ body: (WarrenClient) async throws -> Void) async throws -> Void

  /// Receives the lines that arrived together.
  let onEntries: @Sendable ([Warren_V1_LogEntry]) async throws -> Void
  /// Receives notes that explain why lines are missing.
  let onNote: @Sendable (String) async -> Void
  private let position = LogPosition()

  /// How long to keep reconnecting to an unreachable daemon before giving up.
  private static let reconnectTimeout = Duration.seconds(60)
  private static let brief = Duration.seconds(5)

  package init(
    onEntries: @escaping @Sendable ([Warren_V1_LogEntry]) async throws -> Void,
    onNote: @escaping @Sendable (String) async -> Void
  ) {
    self.onEntries = onEntries
    self.onNote = onNote
  }

  /// Streams the logs. With `follow`, it reconnects after a restart of the daemon.
  package func run(_ request: Warren_V1_ServiceLogsRequest, _ options: CallOptions, connect: Connect) async throws {
    var request = request
    request.acceptsBatches = true
    while true {
      let begun = ContinuousClock.now
      do {
        return try await connect { try await stream(request, $0, options) }
      } catch let error where request.follow && Self.isUnavailable(error) {
        guard let heard = position.heard, ContinuousClock.now - heard < Self.reconnectTimeout else { throw error }
        // If the stream failed right after it opened, the daemon is up and one task's log is unreachable. Keep
        // retrying, which still delivers the other tasks' logs.
        let isPartial = heard > begun && heard - begun < Self.brief
        if isPartial { await note("\(error)") }
        // A daemon's restart takes under a second. Retrying faster than this would only slow the restart down.
        try await Task.sleep(for: isPartial ? .seconds(2) : .milliseconds(300))
      }
    }
  }

  private func stream(
    _ request: Warren_V1_ServiceLogsRequest, _ client: WarrenClient, _ options: CallOptions
  ) async throws {
    let request = position.resumed(request)
    try await client.stream { stub in
      try await stub.serviceLogs(request, options: options) { response in
        // The reconnect timeout counts from the last contact, so record that contact when the stream ends.
        defer { if case .success = response.accepted { position.hear() } }
        for try await message in response.messages {
          let entries = try message.entries()
          for entry in entries where entry.taskID.isEmpty {
            await note(String(decoding: entry.line, as: UTF8.self))
          }
          let new = entries.filter { !$0.taskID.isEmpty && position.advance(to: $0) }
          if !new.isEmpty { try await onEntries(new) }
        }
      }
    }
  }

  private static func isUnavailable(_ error: any Error) -> Bool {
    (error as? WarrenError)?.code == .unavailable || (error as? RPCError)?.code == .unavailable
  }

  private func note(_ text: String) async {
    if position.isNews(text) { await onNote(text) }
  }
}
