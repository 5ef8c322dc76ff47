import ClusterModel

extension NetworkConfiguration {
  /// Rules that use all that the node's own ones will, for trying out whether this kernel and nftables take them.
  package var sampleRules: String {
    let port = PublishedPort(hostIP: "127.0.0.1", hostPort: 1, containerPort: 1)
    let addresses = [subnet[2], subnet[3]].map(\.description)
    return PortRules(table: table, bridge: bridge, subnet: subnet.description)
      .script(publishing: addresses.map { PublishedTask(address: $0, ports: [port]) }) + ClusterRules.sample(for: self)
  }
}
