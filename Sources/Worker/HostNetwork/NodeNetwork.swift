package import ClusterModel
import Foundation
package import Logging

/// The network namespaces, links and addresses of a node's containers, and the firewall around them.
///
/// The state is read back from the kernel and from the address reservations, so `sweep` finds everything that a crash
/// at any step leaves behind.
package final class NodeNetwork: Sendable {
  package let configuration: NetworkConfiguration
  package let firewall: NodeFirewall
  package let keeper: LinkKeeper
  let links: TaskLinks
  let reservations: AddressReservations
  let logger: Logger

  package init(configuration: NetworkConfiguration, logger: Logger) {
    self.configuration = configuration
    self.logger = logger
    firewall = NodeFirewall(configuration: configuration, logger: logger)
    links = TaskLinks(configuration: configuration)
    keeper = LinkKeeper(links: links, logger: logger)
    reservations = AddressReservations(directory: "\(configuration.stateDirectory)/\(configuration.bridge)")
  }

  /// Path of a task's network namespace, whether it exists or not.
  package func namespacePath(_ id: String) -> String { "\(NetworkNamespace.folder)/\(namespaceName(id))" }

  // The bridge name is a prefix, so that two daemons on one machine use different namespace names.
  private func namespaceName(_ id: String) -> String { "\(configuration.bridge)-\(id)" }

  /// Creates the namespace, with its loopback up. First removes any leftovers of an interrupted attempt.
  @discardableResult
  package func makeNamespace(_ id: String) async throws -> String {
    if isAttached(id) { try await detach(id) }
    try await NetworkNamespace.make(namespaceName(id))
    logger.trace("network.namespace-made", metadata: ["id": "\(id)"])
    return namespacePath(id)
  }

  /// Connects the namespace that `makeNamespace` created, and returns the container's address.
  /// - Parameters:
  ///   - wanted: the container's address in the cluster network; nil connects the container to the bridge instead.
  ///   - fixed: additional addresses for the container's interface. They work once `NamespaceRules` are written.
  package func connect(
    _ id: String, as wanted: IPv4Address? = nil, fixed: [IPv4Address] = []
  ) async throws -> IPv4Address {
    let (links, namespace) = (links, namespacePath(id))
    do {
      // The address may still belong to a stopping container whose task was replaced while this node was unreachable.
      while let wanted, try !reservations.reserve(wanted, for: id) { try await Task.sleep(for: .milliseconds(100)) }
      let address = try wanted ?? reservations.reserve(in: configuration.subnet, for: id)
      try await offloaded {
        if wanted == nil { return try links.addBridged(address, to: namespace) }
        try links.addRouted(address, fixed: fixed, to: namespace)
      }
      await keeper.keep(namespace, address: address, fixed: fixed)
      logger.trace("network.connected", metadata: ["id": "\(id)", "address": "\(address)"])
      return address
    } catch  where !(error is WarrenError || error is CancellationError) {
      throw WarrenError(
        .internalError, "could not connect container \(id) to the network; \(error); see: warren doctor")
    }
  }

  /// Removes the container's ports, link, address and namespace. Parts that are already gone are skipped.
  /// - Parameter mayHaveUDPPorts: false spares a scan of the connection tracking table.
  package func detach(_ id: String, mayHaveUDPPorts: Bool = true) async throws {
    try await firewall.withdraw(id)
    await firewall.reservePorts(of: nil, for: id)
    let (address, path) = (addresses[id], namespacePath(id))
    await keeper.forget(path)
    if mayHaveUDPPorts, let address { await UDPFlows.forget(to: address.description) }
    let exists = FileManager.default.fileExists(atPath: path)
    let isMounted = NetworkNamespace.isMounted(at: path)
    try await offloaded { [links] in try links.remove(address, from: isMounted ? path : nil) }
    if let address { reservations.release(address) }
    if exists { try NetworkNamespace.remove(namespaceName(id)) }
  }

  /// Whether the container has a namespace or an address.
  package func isAttached(_ id: String) -> Bool {
    FileManager.default.fileExists(atPath: namespacePath(id)) || addresses[id] != nil
  }

  /// The ids of the containers that have a namespace or an address.
  package func list() -> Set<String> { namespaces().union(addresses.keys) }

  func namespaces() -> Set<String> {
    let prefix = "\(configuration.bridge)-"
    let names = directoryNames(in: NetworkNamespace.folder)
    let ids = names.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
    // An id is `<task>-<attempt>`. With more hyphens, the namespace belongs to another bridge, such as warren0-b.
    return Set(ids.filter { id in id.count { $0 == "-" } <= 1 })
  }

  /// Each container's address, by its id.
  package var addresses: [String: IPv4Address] {
    Dictionary(reservations.all.filter { !$0.id.isEmpty }.map { ($0.id, $0.address) }) { _, last in last }
  }

  /// Resets the network to a known state. Call it at daemon startup, before attaching any container. It publishes the
  /// ports of exactly these tasks, frees the addresses that a power cut left without an owner, and turns forwarding on.
  /// Tasks without ports may be omitted.
  package func restore(published tasks: [String: PublishedTask]) async throws {
    for (address, id) in reservations.all where id.isEmpty {
      reservations.release(address)
      logger.info("network.freed-address", metadata: ["address": "\(address)"])
    }
    try await firewall.restore(published: tasks, hasContainers: !namespaces().isEmpty)
  }

  /// Detaches the containers in `found` but not in `keeping`. Rewrites the rules, in case another program changed them.
  package func sweep(_ found: Inventory, keeping: Set<String>) async throws {
    let orphans = found.ids.subtracting(keeping)
    for id in orphans.sorted() {
      do {
        try await detach(id)
        logger.info("network.removed-orphan", metadata: ["id": "\(id)"])
      } catch {
        logger.warning("network.orphan-stays", metadata: ["id": "\(id)", "error": "\(error)"])
      }
    }
    do { try await removeStrayLinks(of: found) } catch {
      logger.warning("network.links-unknown", metadata: ["error": "\(error)"])
    }
    try await firewall.rewrite(without: orphans)
  }

  /// Removes all attachments, the node's rules and its bridge. Used when Warren is taken off a machine, or the node's
  /// network is changed.
  package func remove() async throws {
    await keeper.leave()
    for id in list() { try await detach(id) }
    try await removeStrayLinks(of: inventory())
    try await firewall.remove()
    try await offloaded { [configuration] in try RoutingSocket().deleteLink(configuration.bridge) }
  }
}
