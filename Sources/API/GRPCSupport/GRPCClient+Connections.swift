package import GRPCCore

extension GRPCClient {
  /// Keeps the client's connections running while `body` runs, even if the task is cancelled meanwhile.
  ///
  /// The connections run in a separate task. If they were cancelled together with a call, that call could wait for ever
  /// (grpc-swift-nio-transport 2.9.2, `GRPCChannel.enqueue`, which never rechecks cancellation on an idle channel).
  /// - Parameter executor: the executor for the connections' task.
  package func whileConnected<Result>(
    on executor: (any TaskExecutor)? = nil, isolation: isolated (any Actor)? = #isolation,
    _ body: () async throws -> Result
  ) async throws -> Result {
    // `runConnections` throws if the client was shut down before this task started. That error is harmless.
    let connections = Task(executorPreference: executor) { _ = try? await self.runConnections() }
    let outcome: Swift.Result<Result, any Error>
    do { outcome = .success(try await body()) } catch { outcome = .failure(error) }
    // This fails the calls that still wait for a connection, but alone it may never end the task. The client keeps
    // retrying an unresolvable name, and `PickFirstLoadBalancer.handleCloseInput` can lose its last event in a race.
    beginGracefulShutdown()
    connections.cancel()
    await connections.value
    return try outcome.get()
  }
}
