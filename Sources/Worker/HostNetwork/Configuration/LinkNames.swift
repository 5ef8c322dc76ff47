package import ClusterModel

/// The names of a daemon's network interfaces. They derive from the bridge name, so that they differ between daemons.
package struct LinkNames: Sendable, Equatable {
  package let bridge: String
  /// The name prefix of the node's end of each task's veth pair.
  package let taskPrefix: String
  /// The WireGuard device.
  package let mesh: String

  private static let relayPrefix = "wrelay"

  package init(bridge: String) {
    self.bridge = bridge
    (taskPrefix, mesh) =
      bridge == "warren0" ? ("wrn", "warren-mesh") : ("wt\(Self.tag(bridge))", "wmesh\(Self.tag(bridge))")
  }

  /// The WireGuard device of a manager that runs no containers.
  package static func relay(of node: NodeID) -> String { relayPrefix + tag(node.rawValue) }

  /// The label of the floating address. getifaddrs(3) reports the label as the interface name.
  var floatingLabel: String { bridge == "warren0" ? "warren-float" : "wfloat\(Self.tag(bridge))" }

  /// The node's end of the veth pair to the IPv6 relay.
  package var ipv6: String { bridge == "warren0" ? "warren-ipv6" : "wipv6\(Self.tag(bridge))" }

  /// The nftables wildcard that matches the interface of every task.
  package var tasks: String { taskPrefix + "*" }

  func task(_ address: IPv4Address) -> String { taskPrefix + Hexadecimal.text(address.rawValue) }

  /// The name of the host end of the veth pair, for a task that is attached to the bridge.
  func bridgePort(_ address: IPv4Address) -> String { "veth" + Hexadecimal.text(address.rawValue) }

  /// Returns the task address encoded in an interface name; nil if the interface does not belong to a task.
  func address(ofTaskLink name: String) -> IPv4Address? {
    guard name.hasPrefix(taskPrefix), name.count == taskPrefix.count + 8 else { return nil }
    return UInt32(name.suffix(8), radix: 16).map(IPv4Address.init(rawValue:))
  }

  func owns(_ name: String) -> Bool {
    [bridge, mesh, ipv6, floatingLabel].contains(name) || name.hasPrefix(Self.relayPrefix)
      || address(ofTaskLink: name) != nil
  }

  /// Four digits of an FNV-1a hash.
  private static func tag(_ text: String) -> Substring {
    Hexadecimal.text(text.stableHash).prefix(4)
  }
}
