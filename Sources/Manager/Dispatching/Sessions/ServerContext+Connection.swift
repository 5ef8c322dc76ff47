import ClusterModel
package import GRPCCore

extension ServerContext {
  /// Runs `body`, and cancels it when the client disconnects, the deadline passes or the server stops. gRPC signals
  /// these events, but does not cancel the handler's task.
  package func whileConnected<Result: Sendable>(_ body: @Sendable @escaping () async throws -> Result) async throws
    -> Result
  {
    try await withCancellation(
      when: { [cancellation] in
        try await cancellation.cancelled
        return CancellationError()
      }, body)
  }
}
