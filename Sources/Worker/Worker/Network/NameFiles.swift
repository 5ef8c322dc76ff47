import ClusterModel
import Foundation
import HostNetwork
import Logging

/// The `hosts`, `hostname` and `resolv.conf` of each container of the node.
struct NameFiles: Sendable {
  let directories: DirectoryEntries
  let network: NodeNetwork
  let logger: Logger

  /// Writes `hosts`, `hostname` and `resolv.conf`. The container's own address is added later, by `writeHosts`.
  func write(for container: TaskContainer, hostname: String) throws {
    let mode = container.task.spec.network
    let resolver =
      mode == .host ? HostFiles.nodeResolver() : resolverText(isInClusterNetwork: container.task.address != nil)
    if mode == .bridge, !ResolverConfiguration.hasNameServer(resolver) {
      logger.warning("network.no-name-server", metadata: ["id": "\(container.id)", "fix": "--dns"])
    }
    let nodeHosts = mode == .host ? HostFiles.nodeHosts() : nil
    let files = HostFiles(
      hostname: hostname, address: nil, resolver: resolver, nodeHosts: nodeHosts, domain: domain(of: container))
    try customized(files, for: container).write(to: directories.path(container.id))
  }

  func writeHosts(for container: TaskContainer, hostname: String, address: String?) throws {
    let address = container.task.spec.fixedAddresses.first?.description ?? address
    let files = HostFiles(hostname: hostname, address: address, resolver: "", domain: domain(of: container))
    try customized(files, for: container).writeHosts(to: directories.path(container.id))
  }

  /// Updates each container's `resolv.conf` to the node's current name servers. This is cheap when nothing has changed.
  func renewNameServers() {
    let (own, bridged, routed) = (
      HostFiles.nodeResolver(), resolverText(isInClusterNetwork: false), resolverText(isInClusterNetwork: true)
    )
    let addresses = network.addresses
    for id in directories.names {
      let hasNamespace = FileManager.default.fileExists(atPath: network.namespacePath(id))
      // Skip a container whose namespace has no address: either it has no network, or it is still being connected.
      guard
        let text = hasNamespace
          ? addresses[id].map({ network.configuration.subnet.contains($0) ? bridged : routed }) : own
      else { continue }
      // If the node briefly has no name server, leave the containers' name servers unchanged.
      guard ResolverConfiguration.hasNameServer(text) else { continue }
      do {
        guard try HostFiles.renew(resolver: text, in: directories.path(id)) else { continue }
        logger.info("container.new-name-servers", metadata: ["container": "\(id)"])
      } catch {
        // The next call retries in a few seconds, so this is logged only at debug level.
        logger.debug("container.old-name-servers", metadata: ["container": "\(id)", "error": "\(error)"])
      }
    }
  }

  /// The `domainname` setting of a stack's service; empty for other services.
  private func domain(of container: TaskContainer) -> String {
    let spec = container.task.spec.container
    guard spec.labels[ServiceSpec.stackLabel] != nil else { return "" }
    return spec.options.sysctls.map(\.keyAndValue).last { $0.key == "kernel.domainname" }?.value ?? ""
  }

  private func customized(_ files: HostFiles, for container: TaskContainer) -> HostFiles {
    files.with(container.task.spec.container.options, gateway: "\(network.configuration.subnet.gateway)")
  }

  private func resolverText(isInClusterNetwork: Bool) -> String {
    isInClusterNetwork
      ? ResolverConfiguration.clusterText(host: HostFiles.nodeResolver())
      : HostFiles.resolver(chosen: network.configuration.nameServers)
  }
}
