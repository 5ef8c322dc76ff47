extension ClusterNetwork {
  /// The network label that holds the default host address for published ports. Its key is the name of Docker's driver
  /// option. Storing the option as a label makes it apply to stacks that join the network later, too.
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
