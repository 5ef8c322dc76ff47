package import ClusterModel
import WarrenProto

/// Further restricts a browser's context within the calls that `RPCPolicy` allows. The limits apply to every role,
/// because a login is easier to steal than a context file.
package enum BrowserLimits {
  /// A browser gets the same answers as a viewer, without variable values or commands.
  package static let answerRole = IssuedContext.Role.viewer

  /// Refuses a request that carries a spec, or sets a field that is for administrators.
  package static func check(_ request: some Sendable) throws(WarrenError) {
    let hasSpec = (request as? Warren_V1_StartUpdateRequest)?.hasDeploy == true
    let hasOnlyOpenFields = (try? FieldFilter.check(request: request, for: answerRole)) != nil
    if hasSpec || !hasOnlyOpenFields { throw refusal("send this request") }
  }

  package static func refusal(_ action: String) -> WarrenError {
    WarrenError(.permissionDenied, "a dashboard login may not \(action); nothing was changed; use the command line")
  }
}
