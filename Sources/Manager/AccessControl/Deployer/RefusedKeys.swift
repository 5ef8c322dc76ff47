import ClusterModel
import ManagerCore

/// Collects the Compose keys that a deployer tried to change but may not, so that one error can list them all.
struct RefusedKeys {
  private static let mostKeys = 20
  private static let mostServices = 10

  /// The refused keys, by the name of their service.
  private var keys: [String: Set<String>] = [:]
  private var removedServices: Set<String> = []

  mutating func add(_ refused: [String], of service: String) {
    if !refused.isEmpty { keys[service, default: []].formUnion(refused.map { "'\($0.clipped(toBytes: 200))'" }) }
  }

  mutating func add(_ grants: [Grant]) {
    let unplaced = Set(grants.filter { $0.place == .unspecified }.map(\.key))
    for grant in grants {
      // If the key is refused regardless of the node, the error need not list the nodes.
      let place =
        switch unplaced.contains(grant.key) ? Grant.Place.unspecified : grant.place {
        case .unspecified: ""
        case .node(let node): " on node \(node)"
        case .anyNode: " on any node"
        }
      add([grant.key + place], of: grant.service)
    }
  }

  mutating func noteRemoval(of service: String) { removedServices.insert(service) }

  /// The refused action, which completes "deployer NAME may not"; nil if nothing is refused.
  var action: String? {
    if keys.isEmpty { return nil }
    let parts = keys.sorted { $0.key < $1.key }.prefix(Self.mostServices).map { service, keys in
      let list = keys.abridged(to: Self.mostKeys)
      return removedServices.contains(service)
        ? "remove service \(service), which has \(list)" : "change \(list) of service \(service)"
    }
    return parts.joined(separator: ", nor ")
  }
}
