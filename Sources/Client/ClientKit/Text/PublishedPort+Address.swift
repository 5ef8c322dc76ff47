package import ClusterModel

extension PublishedPort {
  package var host: String { hostIP.isEmpty ? "0.0.0.0" : hostIP }
  package var hostAddress: String { isIPv6Only ? "[\(host)]:\(hostPort)" : "\(host):\(hostPort)" }
}
