extension ClusterNetwork {
  /// The network label that holds the default host address for published ports, named after Docker's driver option. The
  /// option is stored on the network so that it also applies to stacks that join the network later.
  package static let hostAddressLabel = "com.docker.network.bridge.host_binding_ipv4"
}

extension TaskSpec {
  package mutating func bindPorts(to address: String) {
    for index in ports.indices where ports[index].hostIP.isEmpty {
      ports[index].hostIP = address
      ports[index].isMesh = false
    }
  }
}
