extension ClusterNetwork {
  /// The label with the default host address of published ports. It is the name of Docker's driver option, and is
  /// stored as a label so that it also applies to stacks that join the network later.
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
