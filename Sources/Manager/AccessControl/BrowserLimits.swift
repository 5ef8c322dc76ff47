package import ClusterModel
import WarrenProto

/// Restricts dashboard logins beyond what `RPCPolicy` allows. The limits apply to every role, because a browser login
/// is easier to steal than a context file.
package enum BrowserLimits {
  /// Responses to a browser are filtered as for a viewer, which hides commands and the values of variables.
  package static let answerRole = IssuedContext.Role.viewer

  /// Refuses a request that carries a spec, sets a field that is for administrators, or restores anything but the copy
  /// that an update has kept.
  package static func check(_ request: some Sendable) throws(WarrenError) {
    let hasSpec = (request as? Warren_V1_StartUpdateRequest)?.hasDeploy == true
    let hasOnlyOpenFields = (try? FieldFilter.check(request: request, for: answerRole)) != nil
    if hasSpec || !hasOnlyOpenFields { throw refusal("send this request") }
    guard let restore = (request as? Warren_V1_StartRestoreRequest)?.restore else { return }
    let rollback = Warren_V1_Restore.with {
      $0.scope = .stack
      $0.name = restore.name
      $0.rollback.from = restore.rollback.from
      $0.rollback.to = restore.rollback.to
    }
    if restore != rollback { throw refusal("restore a backup") }
  }

  package static func refusal(_ action: String) -> WarrenError {
    WarrenError(.permissionDenied, "a dashboard login may not \(action); nothing was changed; use the command line")
  }
}
