import AccessControl
import ClusterModel
import ClusterSecurity
import ClusterStore
import GRPCCore

/// Adds similar names to the error for an object that does not exist. It names only what the caller may list.
struct NearNameInterceptor: ServerInterceptor {
  let store: ClusterStore

  func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>, context: ServerContext,
    next: @Sendable (StreamingServerRequest<Input>, ServerContext) async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    guard let call = AuthorizedCall.current, call.isByUser else { return try await next(request, context) }
    let stacks = call.deployer?.stacks
    do {
      var response = try await next(request, context)
      var contents = try response.accepted.get()
      contents.producer = { [producer = contents.producer] writer in
        do { return try await producer(writer) } catch { throw addingNames(to: error, within: stacks) }
      }
      response.accepted = .success(contents)
      return response
    } catch { throw addingNames(to: error, within: stacks) }
  }

  /// - Parameter stacks: the stacks of a deployer; nil for a caller who sees all.
  private func addingNames(to error: any Error, within stacks: Set<String>?) -> any Error {
    guard let failure = error.original as? WarrenError, let missing = failure.missing else { return error }
    let view = store.view
    func isVisible(_ stack: String?) -> Bool { stacks?.contains(stack ?? "") ?? true }
    switch missing {
    case .service(let text):
      return failure.suggesting(view.services.map(\.spec).filter { isVisible($0.stack) }.map(\.name), for: text)
    case .stack(let text): return failure.suggesting(view.stacks.map(\.name).filter { isVisible($0) }, for: text)
    case .node(let text): return failure.suggesting(view.nodes.map(\.id.rawValue), for: text)
    case .volume(let text):
      let volumes = view.volumes.filter { !$0.isPath && isVisible($0.labels[ServiceSpec.stackLabel]) }
      return failure.suggesting(volumes.map(\.name), for: text)
    }
  }
}

extension AuthorizedCall {
  /// False for nodes, and for callers without a certificate.
  fileprivate var isByUser: Bool {
    switch caller {
    case .local: true
    case .stranger: false
    case .peer, .forwarded: caller.identity?.role.isNode != true
    }
  }
}
