import GRPCCore

extension TaskLocal {
  /// Sets this task-local value for a whole RPC, including the time while its response is streamed.
  func serve<Output>(
    with value: Value, _ handler: () async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    var response = try await withValue(value, operation: handler)
    // The producer of a streamed response runs after this function returns, so it needs its own binding.
    if case .success(var contents) = response.accepted {
      contents.producer = { [producer = contents.producer] writer in
        try await self.withValue(value) { try await producer(writer) }
      }
      response.accepted = .success(contents)
    }
    return response
  }
}
