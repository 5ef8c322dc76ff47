import ClusterModel
import Consensus
import GRPCCore
import NodeMembership

/// Refuses calls that depend on the time while this manager's clock is wrong. This interceptor runs before the access
/// check, which would wrongly report the caller's certificate as invalid.
struct ClockInterceptor: ServerInterceptor {
  let origin: AccessInterceptor.Origin
  let overview: @Sendable () -> RaftOverview
  let now: @Sendable () -> Timestamp

  func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>, context: ServerContext,
    next: @Sendable (StreamingServerRequest<Input>, ServerContext) async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    let dependsOnTime =
      if case .local = origin { try RPCPolicy.of(context.descriptor.method).has(.issuesCredentials) } else { true }
    if dependsOnTime { try overview().requireCorrectClock(now: now()) }
    return try await next(request, context)
  }
}
