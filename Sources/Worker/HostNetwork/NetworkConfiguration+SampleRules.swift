import ClusterModel

extension NetworkConfiguration {
  /// Sample rules that use every feature of the real ones, to test whether this kernel and nftables accept them.
  package var sampleRules: String {
    let port = PublishedPort(hostIP: "127.0.0.1", hostPort: 1, containerPort: 1)
    let addresses = [subnet[2], subnet[3]].map(\.description)
    return PortRules(table: table, bridge: bridge, subnet: subnet.description)
      .script(publishing: addresses.map { PublishedTask(address: $0, ports: [port]) }) + ClusterRules.sample(for: self)
  }
}
