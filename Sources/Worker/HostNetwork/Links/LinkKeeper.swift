package import ClusterModel
import Logging

/// Tracks the links, addresses and routes that the node should have, and restores any that another program removes.
///
/// No method suspends, so a repair cannot race with `forget` and recreate the link of a removed container.
package actor LinkKeeper {
  private struct Container {
    var address: IPv4Address
    var fixed: [IPv4Address]
  }

  private let executor = QueueExecutor("warren.links")
  package nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }
  private let links: TaskLinks
  private let logger: Logger
  private var routes: NodeRoutes?
  /// The connected containers, by the path of their network namespace.
  private var containers: [String: Container] = [:]
  /// The repairs that failed in the last pass. Each is logged once.
  private var failed: Set<String> = []

  init(links: TaskLinks, logger: Logger) {
    self.links = links
    self.logger = logger
  }

  /// Gives the node its addresses and routes in the cluster network.
  package func join(_ new: NodeRoutes) throws {
    guard new != routes else { return }
    try links.join(new)
    routes = new
  }

  /// Registers a connected container, so that `repair` maintains its link.
  package func keep(_ namespace: String, address: IPv4Address, fixed: [IPv4Address]) {
    containers[namespace] = Container(address: address, fixed: fixed)
  }

  /// Lets the node fragment datagrams from the container in `namespace` to the cluster. Call `join` and `keep` first.
  package func allowFragments(in namespace: String) throws {
    guard let range = routes?.range, let address = containers[namespace]?.address else { return }
    try links.allowFragments(from: address, to: range, in: namespace)
  }

  func forget(_ namespace: String) { containers[namespace] = nil }

  func leave() { routes = nil }

  /// Restores missing links, addresses and routes, and writes nothing while all are in place.
  /// - Returns: whether anything was repaired.
  @discardableResult
  package func repair() -> Bool {
    if routes == nil, containers.isEmpty { return false }
    let failedBefore = exchange(&failed, with: [])
    var repaired: [String] = []
    func attempt(_ name: String, _ repair: () throws -> Bool) {
      do {
        if try repair() { repaired.append(name) }
      } catch {
        failed.insert(name)
        if failedBefore.contains(name) { return }
        logger.error("network.link-not-repaired", metadata: ["link": "\(name)", "error": "\(error)"])
      }
    }
    if let routes { attempt(links.configuration.bridge) { try links.join(routes) } }
    guard let routed = try? Set(RoutingSocket().routes().map(\.destination)) else { return !repaired.isEmpty }
    for (namespace, container) in containers {
      let address = container.address
      attempt(address.description) {
        if links.configuration.subnet.contains(address) { return try links.repairBridged(address, in: namespace) }
        // The route shows that the link is intact: the kernel removes the route if the link is deleted or goes down, or
        // if the route's source address is removed.
        if routed.contains(IPv4Subnet(address: address, prefixLength: 32)) { return false }
        if try links.repairRouted(address, fixed: container.fixed, in: namespace) { try allowFragments(in: namespace) }
        return true
      }
    }
    if repaired.isEmpty { return false }
    logger.warning("network.links-repaired", metadata: ["links": "\(repaired.joined(separator: ","))"])
    return true
  }
}
