package import GRPCCore

/// Allows stale reads on every call: the manager may answer from its own copy of the state, which needs no quorum.
package struct StaleReads: ClientInterceptor {
  /// The metadata key, which is sent with the value `true`.
  package static let key = "warren-stale"
  /// Whether the current Swift task's calls may be stale reads, even on a client that does not allow them in general.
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
