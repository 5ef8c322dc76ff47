import ClusterModel

extension ClusterNode {
  /// Why the node's hardware cannot run one of the services, or nil. Checked before any data moves to the node.
  func hardwareObstacle(to services: [ClusterService]) -> String? {
    if let obstacle = platformObstacle(to: services) { return obstacle }
    return services.lazy.compactMap { service in
      missingDevice(of: service.spec.task.container).map {
        "node \(id) has no device \($0), which \(service.spec.name) needs"
      }
    }.first
  }

  /// Like `hardwareObstacle`, but checks only the images' platform. A wrong platform is permanent, whereas a missing
  /// device can be plugged in.
  func platformObstacle(to services: [ClusterService]) -> String? {
    services.first { lacksPlatform(of: $0.spec.task.container) }.map {
      "the image of \($0.spec.name) is not for the platform of node \(id)"
    }
  }
}
