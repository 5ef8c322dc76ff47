import GRPCCore
import WarrenProto

extension ServiceConfig {
  /// The gRPC settings of Warren's clients: unary calls time out after a minute, and streams never do. A call fails at
  /// once if no manager is reachable, and `WarrenClient.call` retries it.
  static var warren: ServiceConfig {
    let streams = Warren_V1_WarrenAPI.Method.descriptors.filter { $0.type != .unary }
    return ServiceConfig(methodConfig: [
      MethodConfig(names: [.init(service: "")], waitForReady: false, timeout: .seconds(60)),
      MethodConfig(
        names: streams.map { .init(service: $0.service.fullyQualifiedService, method: $0.method) }, waitForReady: false),
    ])
  }
}
