package import GRPCCore

/// Says with each call that it may be answered from what the asked manager knows, however old that is; for when there
/// is no quorum.
package struct StaleReads: ClientInterceptor {
  /// The metadata key, with the value `true`.
  package static let key = "warren-stale"
  /// Allows it for the calls of one task, on a client that does not allow it for all.
  @TaskLocal private static var isAllowedInTask = false

  let isAlwaysAllowed: Bool

  /// Calls that `body` makes or starts may be answered without a quorum.
  package static func allowed<Result>(
    isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Result
  ) async rethrows -> Result {
    try await $isAllowedInTask.withValue(true, operation: body)
  }

  package func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingClientRequest<Input>, context: ClientContext,
    next: (StreamingClientRequest<Input>, ClientContext) async throws -> StreamingClientResponse<Output>
  ) async throws -> StreamingClientResponse<Output> {
    var request = request
    if isAlwaysAllowed || Self.isAllowedInTask { request.metadata.addString("true", forKey: Self.key) }
    return try await next(request, context)
  }
}
