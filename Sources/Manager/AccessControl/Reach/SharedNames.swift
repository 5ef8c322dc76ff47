import ClusterModel
import ClusterStore
import Ingress

/// Finds the DNS names of a deployer's services in networks that other stacks use. Pure.
///
/// The cluster's resolver prefers a service's alias or host name to an external name, and returns every service that
/// has the name. So a deployer could use such a name to intercept another stack's traffic.
struct SharedNames {
  /// A placeholder network name that stands for all networks between the ingress proxy and published services. They
  /// count as one because the proxy resolves names in all of them, for example for another stack's `forwardAuth`.
  private static let ingress = "the ingress"

  private let view: StoreView
  private let ownership: StackOwnership
  /// The other stacks' services, by the name of each network that they are in.
  private var members: [String: [ServiceSpec]] = [:]
  /// The lower-case names of the services that share their network namespace with a published service.
  private let publishedOwners: Set<String>

  init(in view: StoreView, _ ownership: StackOwnership) {
    self.view = view
    self.ownership = ownership
    let specs = view.services.map(\.spec)
    publishedOwners = Set(specs.filter(\.mayBePublished).map { $0.task.networkOf.lowercased() })
    for spec in specs where !ownership.owns(spec.labels) {
      for network in networks(of: spec) { members[network.name, default: []].append(spec) }
    }
  }

  /// Whether the network is outside the deployer's stacks. A network that does not exist yet is checked on creation.
  func isForeign(network name: String) -> Bool {
    view.network(named: name).map { !ownership.owns($0.labels) } ?? (name == ClusterNetwork.default.name)
  }

  func isForeign(containerName name: String) -> Bool {
    view.services.contains { !ownership.owns($0.spec.labels) && [$0.spec.name, $0.spec.containerName].contains(name) }
  }

  func grants(of spec: ServiceSpec) -> [Grant] {
    networks(of: spec).filter { members[$0.name] != nil || isForeign(network: $0.name) }.flatMap { network in
      let place = network.name == Self.ingress ? Self.ingress : "network \(network.name)"
      let taken = namesOfOthers(seenFrom: network.name)
      let keys = Self.names(of: spec, in: network).filter { !isHarmless($0.name, of: spec, beside: taken) }
      var grants = keys.map { key, name in
        Grant(service: spec.name, key: "\(key): \(name) in \(place)", resource: .name(name, network: network.name))
      }
      // Running a Traefik here needs a grant, because the ingress would then ignore the labels of every service that
      // shares this network with it.
      if spec.isOtherTraefik, network.name != Self.ingress {
        let key = "the settings of a Traefik in \(place)"
        grants.append(Grant(service: spec.name, key: key, resource: .setting(key)))
      }
      return grants
    }
  }

  private func networks(of spec: ServiceSpec) -> [NetworkAttachment] {
    let joined = spec.task.memberships
    guard spec.mayBePublished || publishedOwners.contains(spec.name.lowercased()) else { return joined }
    return joined + [NetworkAttachment(name: Self.ingress, aliases: joined.flatMap(\.aliases))]
  }

  private static func names(of spec: ServiceSpec, in network: NetworkAttachment) -> [(key: String, name: String)] {
    let hostname = [spec.task.container.hostname].filter { !$0.isEmpty }
    let all = [("name", spec.name)] + network.aliases.map { ("aliases", $0) } + hostname.map { ("hostname", $0) }
    return all.map { ($0, $1.lowercased()) }
  }

  /// Returns the other stacks' DNS names that are visible to other stacks' services in this network.
  private func namesOfOthers(seenFrom name: String) -> Set<String> {
    let visible = Set(members[name, default: []].flatMap { networks(of: $0).map(\.name) })
    let names = visible.flatMap { name in
      members[name, default: []].flatMap { spec in
        networks(of: spec).filter { $0.name == name }.flatMap { Self.names(of: spec, in: $0).map(\.name) }
      }
    }
    return Set(names.map(Self.withHyphens))
  }

  /// Whether a service may use a DNS name without a grant. The name must be its Compose key or have its stack's prefix.
  /// It must also contain no dot, and must not be used by another stack or fall under that stack's prefix.
  private func isHarmless(_ name: String, of spec: ServiceSpec, beside taken: Set<String>) -> Bool {
    let name = Self.withHyphens(name)
    let prefix = Self.withHyphens("\(spec.stack ?? "")_")
    guard !name.contains("."), name.hasPrefix(prefix) || prefix + name == Self.withHyphens(spec.name) else {
      return false
    }
    // A service name also reserves its containers' names, which add a hyphen and the slot or node.
    let isTaken = taken.contains { $0 == name || $0.contains("-") && name.hasPrefix("\($0)-") }
    let isReserved = view.stacks.contains { stack in
      let other = Self.withHyphens("\(stack.name)_")
      return !ownership.stacks.contains(stack.name) && name.hasPrefix(other)
        && (!name.hasPrefix(prefix) || other.count >= prefix.count)
    }
    return !isTaken && !isReserved
  }

  /// Normalizes a name like the resolver, which treats `shop_db_1` and `shop-db-1` as the same container.
  private static func withHyphens(_ name: String) -> String { name.lowercased().replacing("_", with: "-") }
}
