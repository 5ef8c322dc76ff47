package import GRPCCore
import WarrenAPI

/// Lets a caller opt out of linearizable reads, which need a quorum, and read this manager's possibly stale state.
package struct ReadConsistency: ServerInterceptor {
  @TaskLocal static var mayBeStale = false

  package init() {}

  package func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>, context: ServerContext,
    next: @Sendable (StreamingServerRequest<Input>, ServerContext) async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    guard request.metadata[stringValues: StaleReads.key].contains(where: { $0 == "true" }) else {
      return try await next(request, context)
    }
    return try await Self.$mayBeStale.serve(with: true) { try await next(request, context) }
  }
}
