package import GRPCCore

/// Allows stale reads on every call: the manager may answer from its own copy of the state, which needs no quorum.
package struct StaleReads: ClientInterceptor {
  /// The metadata key, which is sent with the value `true`.
  package static let key = "warren-stale"
  /// True inside `allowed`, where calls may read stale state even if their client normally requires a quorum.
  @TaskLocal private static var isAllowedInTask = false

  let isAlwaysAllowed: Bool

  /// Runs `body` with stale reads allowed, so that a manager can answer its calls without a quorum.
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
