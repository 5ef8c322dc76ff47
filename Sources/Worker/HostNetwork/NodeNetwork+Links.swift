import ClusterModel
import Foundation
import Logging

extension NodeNetwork {
  /// The containers, links and addresses that are attached to the network at one moment.
  package struct Inventory: Sendable {
    /// The ids of the containers that have a namespace or an address.
    package var ids: Set<String>
    /// The names of the veth interfaces on the bridge.
    var links: Set<String>
    /// The addresses of containers on the cluster network that have a veth pair.
    var routed: [IPv4Address]
  }

  package func inventory() -> Inventory {
    // List links before namespaces. A namespace is created before its link, so any link without one is a leftover.
    let links = directoryNames(in: "/sys/class/net/\(configuration.bridge)/brif")
    let all = directoryNames(in: "/sys/class/net")
    let routed = all.compactMap(configuration.links.address(ofTaskLink:))
    return Inventory(ids: list(), links: Set(links.filter { $0.hasPrefix("veth") }), routed: routed)
  }

  /// One line of `ip -json link show`.
  private struct Link: Decodable {
    var ifname: String
    /// The id of the namespace at the link's other end. The id is valid only within the current namespace.
    var link_netnsid: Int?
  }

  /// One line of `ip -json netns list`.
  private struct Namespace: Decodable {
    var id: Int?
  }

  /// Removes leftover veth pairs, whose namespace was deleted while a process still held it open. A veth that another
  /// program attached to the bridge is kept, because its peer is in a namespace that still has a name.
  func removeStrayLinks(of found: Inventory) async throws {
    let reserved = Set(reservations.all.map(\.address))
    for address in found.routed where !reserved.contains(address) {
      try await offloaded { [links] in try links.remove(address, from: nil) }
    }
    guard found.links.count > reserved.count(where: configuration.subnet.contains) else { return }
    let links: [Link] = try await Self.lines("link", "show", "master", configuration.bridge, "type", "veth")
    let named = Set(try await (Self.lines("netns", "list") as [Namespace]).compactMap(\.id))
    for link in links where found.links.contains(link.ifname) {
      guard let namespace = link.link_netnsid, !named.contains(namespace) else { continue }
      let removed = try await Tool.run("ip", ["link", "delete", link.ifname]).succeeded
      logger.info(
        removed ? "network.removed-stray-link" : "network.stray-link-stays", metadata: ["link": "\(link.ifname)"])
    }
  }

  private static func lines<Line: Decodable>(_ arguments: String...) async throws -> [Line] {
    let text = try await Tool.check("ip", ["-json"] + arguments)
    return text.isEmpty ? [] : try JSONDecoder().decode([Line].self, from: Data(text.utf8))
  }
}
