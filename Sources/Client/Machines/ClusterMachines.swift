package import ClientKit
package import ClusterModel
import ClusterSecurity
import WarrenAPI

/// Finds an SSH destination for each node of a cluster. A machine matches a node only if it has the node's certificate.
package enum ClusterMachines {
  /// - Parameters:
  ///   - given: destinations that the user named. Each must be a node of the cluster.
  ///   - fallback: supplies the SSH user name if no other destination has one.
  ///   - optional: the nodes that may be missing from the result.
  package static func find(
    _ nodes: [ClusterNode], of cluster: ClusterID, given: [SSHDestination] = [], context: SSHContext?,
    fallback: SSHDestination? = nil, optional: Set<NodeID> = []
  ) async throws -> [NodeID: Machine] {
    var found: [NodeID: Machine] = [:]
    var reasons: [String] = []
    for destination in given {
      let machine = try await Machine.inspect(destination)
      guard let identity = machine.identity, identity.cluster == cluster else {
        throw SetupPlan.refusal("\(destination) is not a node of cluster \(cluster)", "leave it out")
      }
      found[identity.node] = machine
    }
    var tried = Set(given)
    let user = (given + (context?.managers ?? []) + [fallback]).lazy.compactMap { $0?.user }.first
    for node in nodes {
      let byAddress = node.reachableAddress.map { (user.map { "\($0)@" } ?? "") + $0 }
      let urls =
        [context?.machines[node.id.rawValue]].compactMap(\.self) + (context?.ssh ?? []) + [byAddress].compactMap(\.self)
      for destination in urls.compactMap({ try? SSHDestination($0) })
      where found[node.id] == nil && tried.insert(destination).inserted {
        do {
          let machine = try await Machine.inspect(destination)
          if let identity = machine.identity, identity.cluster == cluster { found[identity.node] = machine }
        } catch let error as WarrenError { reasons.append(error.message) }
      }
    }
    let missing = nodes.map(\.id).filter { found[$0] == nil && !optional.contains($0) }.map(\.rawValue)
    if missing.isEmpty { return found }
    let parts = ["SSH does not reach \(missing.joined(separator: ", "))", "nothing was changed"] + reasons.prefix(1)
    throw WarrenError(.unavailable, parts.joined(separator: "; "))
  }
}

extension ClusterNode {
  /// The address that the node advertises, or else its first address.
  var reachableAddress: String? {
    let advertised = apiAddress.lastIndex(of: ":").map { String(apiAddress[..<$0]) }
    return advertised.flatMap { IPv4Address($0)?.description } ?? description.underlay?.addresses.first ?? advertised
  }
}
