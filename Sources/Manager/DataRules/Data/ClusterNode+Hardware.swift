import ClusterModel

extension ClusterNode {
  /// Why the node's hardware cannot run one of these services. Every way to bring data to another node asks this.
  func hardwareObstacle(to services: [ClusterService]) -> String? {
    if let obstacle = platformObstacle(to: services) { return obstacle }
    return services.lazy.compactMap { service in
      missingDevice(of: service.spec.task.container).map {
        "node \(id) has no device \($0), which \(service.spec.name) needs"
      }
    }.first
  }

  /// Unlike a device, a platform cannot be plugged in later.
  func platformObstacle(to services: [ClusterService]) -> String? {
    services.first { lacksPlatform(of: $0.spec.task.container) }.map {
      "the image of \($0.spec.name) is not for the platform of node \(id)"
    }
  }
}
