import ClusterModel
import ClusterStore
package import GRPCCore
import Stacks
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func controlServices(
    request: Warren_V1_ControlServicesRequest, context: ServerContext
  ) async throws -> Warren_V1_ControlServicesResponse {
    let action: ServiceControl.Action =
      switch request.action {
      case .stop: .stop
      case .start: .start
      case .restart: .restart
      case .kill: .kill
      default: throw WarrenError(.invalidArgument, "no known action is given; use stop, start, restart or kill")
      }
    let grace = request.hasGrace ? Duration(wire: request.grace) : nil
    try ServiceControl.validate(grace: grace, signal: request.signal)
    let names =
      request.stack.isEmpty
      ? request.services
      : try ControlRules.services(ofStack: request.stack, for: action, in: try await currentView()).map(\.spec.name)
    try await once("ControlServices", request.requestID) { transaction in
      for name in names {
        try ControlRules.control(
          try transaction.view.findService(name), action, grace: grace, signal: request.signal, now: store.now(),
          in: &transaction)
      }
      return ""
    }
    let view = store.view
    let services = try names.map { serviceAnswer(try view.findService($0), in: view, isListed: true) }
    return .with { $0.services = services }
  }
}
