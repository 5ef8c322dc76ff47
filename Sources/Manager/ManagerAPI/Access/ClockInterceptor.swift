import ClusterModel
import Consensus
import GRPCCore
import NodeMembership

/// Refuses time-dependent calls while this manager's clock is wrong. This must run before the access check, which would
/// otherwise report the wrong clock as an invalid certificate.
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
