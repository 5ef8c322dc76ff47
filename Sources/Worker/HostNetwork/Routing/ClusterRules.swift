import ClusterModel

/// The nftables table of the cluster network: virtual IPs and isolation. It turns updates into transactions, and does
/// no I/O.
///
/// No service has a chain or a map of its own, because that would take minutes to load for 10,000 services. Changing a
/// service changes only a few elements of shared sets. The table is replaced only when its layout changes, or when it
/// was lost.
struct ClusterRules {
  private struct Element: Hashable {
    var set: String
    var key: String
    var value: String?
  }

  private let table: String
  private let links: LinkNames
  private var layout: ClusterLayout?
  private var node: NodeID?
  private var routes: [ServiceID: ServiceRoute] = [:]
  /// The routes that have fixed addresses.
  private var fixedRoutes: [ServiceID: ServiceRoute] = [:]
  private var fixed = FixedAddresses()
  /// The task address blocks of all nodes, and the relays' subnets.
  private(set) var subnets: Set<IPv4Subnet> = []
  private var withdrawn: [Element] = []
  /// A reference count for each set element. Several routes can need one, because host-network tasks share an address.
  private var wanted: [Element: Int] = [:]
  /// The set elements that may have changed since the last script, each with whether the kernel currently has it.
  private var touched: [Element: Bool] = [:]
  /// The values of N for which the kernel has a `pickN` chain, which picks one of N backends.
  private var pickers: Set<Int> = []
  private var missingPickers: Set<Int> = []
  private var isWritten = false

  init(_ configuration: NetworkConfiguration) { (table, links) = (configuration.clusterTable, configuration.links) }

  /// Makes the next script replace the whole table.
  mutating func invalidate() { isWritten = false }

  /// - Returns: the UDP flows that the caller must delete: those to backends that have left a virtual IP or a fixed
  ///   address. A new address is listed as its own backend, to match the flows that began before it had NAT.
  mutating func apply(_ update: RoutingUpdate) -> [(virtualIP: IPv4Address, backend: IPv4Address)] {
    node = update.node
    let groups = Set(update.routes.values.flatMap { local($0.endpoints).map(\.networks) })
    for (id, route) in update.routes { fixedRoutes[id] = route.fixedAddresses.isEmpty ? nil : route }
    let oldFixed = exchange(&fixed, with: FixedAddresses(fixedRoutes))
    let fits =
      layout?.range == update.range && layout?.blocks == update.blocks && layout?.translated == fixed.networks
      && groups.isSubset(of: layout?.groups ?? [])
    var departed: [(virtualIP: IPv4Address, backend: IPv4Address)] = []
    for (key, target) in fixed.destinations where oldFixed.destinations[key] != target {
      // List a new address too, because flows that began before it was known are not translated.
      departed.append((key.address, oldFixed.destinations[key] ?? key.address))
    }
    for (id, route) in update.routes {
      let old = routes[id] ?? ServiceRoute()
      routes[id] = route == ServiceRoute() ? nil : route
      if let virtualIP = old.record?.virtualIP {
        departed += Set(old.targets.map(\.address)).subtracting(route.targets.map(\.address)).map { (virtualIP, $0) }
      }
      if old.record == nil, let virtualIP = route.record?.virtualIP { departed.append((virtualIP, virtualIP)) }
      guard fits else { continue }
      count(old, -1)
      count(route, 1)
    }
    if fits {
      count(elements(of: oldFixed) + withdrawn, -1)
    } else {
      let all = Set(routes.values.flatMap { local($0.endpoints).map(\.networks) })
      layout = ClusterLayout(range: update.range, blocks: update.blocks, groups: all, translated: fixed.networks)
      (wanted, isWritten) = ([:], false)
      for route in routes.values { count(route, 1) }
    }
    withdrawn = update.withdrawn.map { Element(set: "idle", key: "\($0)") }
    count(elements(of: fixed) + withdrawn, 1)
    let counted = fits ? subnets : []
    subnets = update.subnets
    count(counted.subtracting(subnets).flatMap(Self.elements(covering:)), -1)
    count(subnets.subtracting(counted).flatMap(Self.elements(covering:)), 1)
    return departed
  }

  /// The transaction that brings the kernel up to date; empty when nothing has changed.
  mutating func takeScript() -> (text: String, isElementsOnly: Bool) {
    guard let layout else { return ("", true) }
    let touched = exchange(&touched, with: [:])
    guard exchange(&isWritten, with: true) else {
      (pickers, missingPickers) = ([], Set(routes.values.map(\.targets.count) + [1]))
      let chains = layout.table(named: table, links: links) + takePickers()
      return (Ruleset.removal(of: table) + chains + commands("add", Array(wanted.keys)), false)
    }
    let chains = takePickers()
    let removed = touched.filter { $0.value && wanted[$0.key] == nil }.map { Element(set: $0.key.set, key: $0.key.key) }
    let added = touched.filter { !$0.value && wanted[$0.key] != nil }.map(\.key)
    return (chains + commands("delete", removed) + commands("add", added), chains.isEmpty)
  }

  private func local(_ endpoints: [TaskEndpoint]) -> [TaskEndpoint] {
    endpoints.filter { $0.node == node && !$0.hasHostNetwork }
  }

  private mutating func count(_ route: ServiceRoute, _ step: Int) {
    if step > 0 { missingPickers.insert(route.targets.count) }
    count(elements(of: route), step)
  }

  private mutating func count(_ elements: [Element], _ step: Int) {
    for element in elements {
      let before = wanted[element] ?? 0
      if isWritten, touched[element] == nil { touched[element] = before > 0 }
      wanted[element] = before + step > 0 ? before + step : nil
    }
  }

  /// Splits a subnet into /24 elements for the `blocks` set. A plain set is faster to change than an interval set.
  private static func elements(covering subnet: IPv4Subnet) -> [Element] {
    stride(from: 0, to: subnet.count, by: 256).map { offset in
      Element(set: "blocks", key: "\(IPv4Subnet(address: subnet[offset], prefixLength: 24).network)")
    }
  }

  private func elements(of fixed: FixedAddresses) -> [Element] {
    ["destinations": fixed.destinations, "sources": fixed.sources].flatMap { name, map in
      map.compactMap { key, value in
        layout?.set(of: key.network).map { Element(set: "\($0)_\(name)", key: "\(key.address)", value: "\(value)") }
      }
    }
  }

  private func elements(of route: ServiceRoute) -> [Element] {
    guard let layout else { return [] }
    var elements: [Element] = []
    if let address = route.record?.virtualIP.description {
      let count = route.targets.count
      elements.append(
        count == 0
          ? Element(set: "idle", key: address) : Element(set: "services", key: address, value: "goto pick\(count)"))
      elements += route.targets.enumerated().map {
        Element(set: "backends", key: "\(address) . \($0)", value: "\($1.address)")
      }
    }
    for endpoint in route.endpoints {
      elements += endpoint.networks.compactMap { layout.set(of: $0) }.map {
        Element(set: $0, key: "\(endpoint.address)")
      }
      if route.absent.contains(endpoint.id) { elements.append(Element(set: "idle", key: "\(endpoint.address)")) }
      // A node may connect to any network in which it has a task. The reverse is not allowed, because tasks on internal
      // networks could then reach the outside through the node.
      guard let address = route.nodeAddresses[endpoint.node] else { continue }
      elements += endpoint.networks.compactMap(layout.set).map { Element(set: "\($0)_nodes", key: "\(address)") }
    }
    for endpoint in local(route.endpoints) {
      let (address, group) = (endpoint.address.description, layout.groups.firstIndex(of: endpoint.networks) ?? 0)
      elements += [
        Element(set: "senders", key: address, value: "jump from\(group)"),
        Element(set: "receivers", key: address, value: "jump to\(group)"),
        Element(set: "hairpins", key: "\(address) . \(address)"),
      ]
      if route.confined.contains(endpoint.id) { elements.append(Element(set: "confined", key: address)) }
      elements += endpoint.meshPorts.map {
        Element(set: "open", key: "\(address) . \($0.transport) . \($0.containerPort)")
      }
    }
    return elements
  }

  /// Returns the script for the missing `pickN` chains, each of which chooses one of N backends at random. While a
  /// service's N is changing, a map lookup may fail; the packet then goes to the first backend.
  ///
  /// The random number is stored in the packet's priority field, because nftables 1.0.2 cannot concatenate an untyped
  /// integer. Only a connection's first packet is affected, and the kernel resets the field when forwarding.
  private mutating func takePickers() -> String {
    let counts = exchange(&missingPickers, with: []).subtracting(pickers).filter { $0 > 0 }.sorted()
    pickers.formUnion(counts)
    return counts.map { count in
      let rule = "meta priority set numgen random mod \(count) dnat to ip daddr . meta priority map @backends"
      return "table ip \(table) { chain pick\(count) { \(rule); \(count > 1 ? "goto pick1; " : "")}; }\n"
    }.joined()
  }

  private func commands(_ verb: String, _ elements: [Element]) -> String {
    Dictionary(grouping: elements, by: \.set).sorted(on: \.key).map { set, elements in
      let texts = elements.map { element in element.value.map { "\(element.key) : \($0)" } ?? element.key }
      return "\(verb) element ip \(table) \(set) { \(texts.sorted().joined(separator: ", ")) }\n"
    }.joined()
  }

  /// A table with every kind of rule, to test whether this kernel and nftables accept them.
  static func sample(for configuration: NetworkConfiguration) -> String {
    guard let range = ClusterRange.defaults.first else { return "" }
    var rules = ClusterRules(configuration)
    _ = rules.apply(RoutingUpdate(node: "sample", range: range, blocks: Array(range.blocks.prefix(1)), routes: [:]))
    return rules.takeScript().text
  }
}
