import ClusterModel
import HostNetwork

extension DaemonSettings {
  /// Chooses the bridge subnet for a new node, unless `--cni-subnet` was given. The choice is always stored, because a
  /// missing subnet is taken to mean a node from an older release, which uses 10.88.0.0/16.
  mutating func chooseSubnet(beside range: ClusterRange? = nil) {
    let used = HostRoutes.subnets(besideBridge: bridge ?? "warren0")
    let hosts = RemoteHosts.find(nameServers: nameServers ?? []).map { IPv4Subnet(address: $0, prefixLength: 32) }
    chooseSubnet(avoiding: used + hosts + [range?.subnet].compactMap(\.self))
  }

  mutating func chooseSubnet(avoiding used: [IPv4Subnet]) {
    // If no subnet is free, take the first, so that the later check reports the conflicting route.
    let chosen = HostRoutes.freeSubnet(avoiding: used) ?? HostRoutes.bridgeSubnets.first
    subnet = subnet ?? chosen?.description
  }
}
