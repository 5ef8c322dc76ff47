extension ClusterNetwork {
  /// The address of published ports that name none. It is Docker's driver option, kept as a label for the stacks that
  /// join the network later.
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
