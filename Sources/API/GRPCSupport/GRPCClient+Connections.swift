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
    do {
      let result = try await body()
      beginGracefulShutdown()
      await connections.value
      return result
    } catch {
      beginGracefulShutdown()
      // Also cancel the task: the client keeps retrying an unresolvable name even during a graceful shutdown.
      connections.cancel()
      await connections.value
      throw error
    }
  }
}
