import ClusterModel

/// The cluster's DNS names. The answer for a name depends on the networks of the task that asks.
struct Zone {
  enum Answer: Equatable {
    /// The matching records. Empty if the name exists, but not with the requested type. NXDOMAIN would be wrong in that
    /// case, because musl would then discard the name's addresses too.
    case records([DNSQuery.Record])
    case noSuchName
    case forward
    /// The name is outside the cluster, and the task may not ask outside servers.
    case blocked
  }

  private enum Key: Hashable {
    case name(String)
    case address(IPv4Address)

    /// The key for a container name. It treats `shop-db-1` (Compose 2) and `shop_db_1` (Compose 1) as the same name.
    static func container(_ name: String) -> Key { .name(String(name.lowercased().map { $0 == "_" ? "-" : $0 })) }
  }

  var range: IPv4Subnet?
  private var services: [String: ZoneService] = [:]
  /// For each name or address, the ids of the services that have it.
  private var index: [Key: Set<String>] = [:]

  mutating func set(_ id: String, to service: ZoneService?) {
    for key in services[id].map(Self.keys) ?? [] {
      index[key]?.remove(id)
      if index[key]?.isEmpty == true { index[key] = nil }
    }
    services[id] = service
    for key in service.map(Self.keys) ?? [] { index[key, default: []].insert(id) }
  }

  /// - Parameter hasOwnServers: whether the task has its own DNS servers. Its queries may always be forwarded, because
  ///   they are sent from the task's network namespace, where the task's firewall rules apply.
  func answer(_ name: String, type: UInt16, from address: IPv4Address, hasOwnServers: Bool = false) -> Answer {
    let service = matches(.address(address)).first { $0.tasks.contains { $0.address == address } }
    let asker = service?.tasks.first { $0.address == address }
    let networks = asker?.networks ?? []
    // An unknown client is treated as internal, so its queries are not forwarded. The exception is a node that has lost
    // its journal: it knows no tasks at all, and `range` is nil.
    let isInternal = asker?.isInternal ?? (range != nil)
    let mayForward = hasOwnServers || !isInternal
    func asks(for wanted: UInt16) -> Bool { type == wanted || type == DNSQuery.RecordType.any }
    func isInCluster(_ address: IPv4Address) -> Bool {
      range?.contains(address) == true || owner(of: address, networks) != nil
    }
    if let address = Self.reversed(name), isInCluster(address) {
      guard let owner = owner(of: address, networks) else { return .noSuchName }
      return .records(asks(for: DNSQuery.RecordType.pointer) ? [.pointer("\(owner).\(ClusterResolver.domain)")] : [])
    }
    let suffix = ".\(ClusterResolver.domain)"
    let isOurs = name.hasSuffix(suffix)
    let shortName = isOurs ? String(name.dropLast(suffix.count)) : name
    if let service, let asker,
      let found = addresses(of: shortName, in: networks, for: asker, of: service)
        ?? addresses(ofQualified: shortName, for: asker, of: service)
    {
      // For an alias like `example.com`, forward queries that do not locate a host: ACME clients need the real SOA.
      let isDomainAlias = !isOurs && name.contains(".") && index[.name(name)] != nil
      if isDomainAlias, mayForward, !DNSQuery.RecordType.locatingHost.contains(type) { return .forward }
      // Put the client's own address first, because a program that binds to a name uses the first address.
      let addresses = Set(found).shuffled().sorted { $0 == asker.ownAddress && $1 != asker.ownAddress }
      return .records(asks(for: DNSQuery.RecordType.address) ? addresses.map(DNSQuery.Record.address) : [])
    }
    if isOurs { return .noSuchName }
    if name == ClusterResolver.domain { return .records([]) }
    return mayForward ? .forward : .blocked
  }

  /// Resolves a name of Docker's form `NAME.NETWORK`. Only tasks that belong to a stack can use this form.
  private func addresses(
    ofQualified name: String, for asker: ZoneService.Task, of home: ZoneService
  ) -> [IPv4Address]? {
    guard asker.isInStack, let network = asker.networks.first(where: { name.hasSuffix(".\($0)") }) else { return nil }
    return addresses(of: String(name.dropLast(network.count + 1)), in: [network], for: asker, of: home)
  }

  /// The addresses of a name; nil when the name does not exist in these networks.
  private func addresses(
    of name: String, in networks: [String], for asker: ZoneService.Task, of home: ZoneService
  ) -> [IPv4Address]? {
    // If two stacks on one network both have a `db`, prefer the client's stack: `shop_web` gets `shop_db`.
    func services(named name: String, _ networks: [String]) -> [ZoneService] {
      let all = self.services(named: name, networks)
      let own = all.filter {
        $0.name.lowercased().hasSuffix("_\(name)") && home.name.hasPrefix($0.name.dropLast(name.count))
      }
      return own.isEmpty ? all : own
    }
    let named = services(named: name, networks)
    let ready = { (service: ZoneService) in
      service.tasks.filter { $0.isBackend && $0.isVisible(in: networks) }.map(\.address)
    }
    func addresses(of service: ZoneService) -> [IPv4Address] {
      if let own = asker.ownAddress, service.name == home.name {
        // For a round-robin service, add the other ready replicas, because replicas find each other by this name.
        return [own] + (service.isRoundRobin ? ready(service).filter { $0 != asker.address } : [])
      }
      if let fixed = service.fixedAddresses(in: networks).first { return [fixed] }
      return service.isRoundRobin ? ready(service) : [service.virtualIP].compactMap(\.self)
    }
    if !named.isEmpty { return named.flatMap(addresses) }
    if name.hasPrefix("tasks."), case let found = services(named: String(name.dropFirst(6)), networks), !found.isEmpty {
      return found.flatMap(ready)
    }
    var tasks = matches(.name(name)).flatMap(\.tasks).filter { $0.hostname.lowercased() == name }
    for service in matches(.container(name)) {
      tasks += service.tasks.filter { Self.containerKey(of: $0, in: service) == .container(name) }
    }
    // Try splitting `SERVICE.LABEL` at every dot, because both parts may contain dots (an alias, a node id).
    for dot in name.indices where name[dot] == "." {
      let label = name[dot...].dropFirst()
      tasks += services(named: String(name[..<dot]), networks).flatMap(\.tasks).filter {
        $0.label.lowercased() == label
      }
    }
    tasks = tasks.filter { $0.isVisible(in: networks) }
    if let own = asker.ownAddress, tasks.contains(asker) { return [own] }
    guard let best = tasks.map(\.rank).max() else { return nil }
    return tasks.filter { $0.rank == best }.map(\.address)
  }

  private func services(named name: String, _ networks: [String]) -> [ZoneService] {
    matches(.name(name)).filter { service in
      service.networks.contains { network in
        networks.contains(network.name)
          && (service.name.lowercased() == name || network.aliases.contains { $0.lowercased() == name })
      }
    }
  }

  private func owner(of address: IPv4Address, _ networks: [String]) -> String? {
    matches(.address(address)).filter { !$0.name.isEmpty }.compactMap { service in
      if service.fixedAddresses(in: networks).contains(address) { return service.name }
      if service.virtualIP == address {
        return service.networks.contains { networks.contains($0.name) } ? service.name : nil
      }
      return service.tasks.first { $0.address == address && $0.isVisible(in: networks) }.map {
        "\(service.name).\($0.label)"
      }
    }.min()
  }

  private func matches(_ key: Key) -> [ZoneService] { index[key]?.compactMap { services[$0] } ?? [] }

  private static func keys(of service: ZoneService) -> [Key] {
    let names = [service.name] + service.networks.flatMap(\.aliases) + service.tasks.map(\.hostname)
    let addresses = ([service.virtualIP] + service.networks.map(\.address)).compactMap(\.self)
    return names.map { .name($0.lowercased()) } + (addresses + service.tasks.map(\.address)).map(Key.address)
      + service.tasks.compactMap { containerKey(of: $0, in: service) }
  }

  private static func containerKey(of task: ZoneService.Task, in service: ZoneService) -> Key? {
    task.isInStack ? .container("\(service.name)-\(task.label)") : nil
  }

  /// The address of a name under `in-addr.arpa`.
  private static func reversed(_ name: String) -> IPv4Address? {
    let suffix = ".in-addr.arpa"
    return name.hasSuffix(suffix)
      ? IPv4Address(name.dropLast(suffix.count)).map { IPv4Address(rawValue: $0.rawValue.byteSwapped) } : nil
  }
}

extension ZoneService {
  fileprivate func fixedAddresses(in others: [String]) -> [IPv4Address] {
    networks.filter { others.contains($0.name) }.compactMap(\.address)
  }
}

extension ZoneService.Task {
  fileprivate func isVisible(in others: [String]) -> Bool { rank > 0 && networks.contains(where: others.contains) }
}
