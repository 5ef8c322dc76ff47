package import ClusterModel
import WarrenProto

/// Restricts dashboard logins beyond what `RPCPolicy` allows. The limits apply to every role, because a browser login
/// is easier to steal than a context file.
package enum BrowserLimits {
  /// Responses to a browser are filtered as for a viewer, which hides commands and the values of variables.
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
