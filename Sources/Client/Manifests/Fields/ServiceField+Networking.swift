import ClusterModel

extension ServiceField {
  static let networking: [ServiceField] = [
    list(
      "publish", "port",
      "Publish a port on the task's node, or on all with mode=mesh: [[ip:]host:]container[/udp][,mode=mesh].",
      \.task.ports,
      PortText.parse, identity: PortText.mapping, parseIdentity: { PortText.mapping(try PortText.parse($0)) }
    ).with { $0.shortName = "p" },
    ServiceField(
      "network", "name",
      "Join a network (default: default). Or a mode: host shares the node's network, none has no network, service:NAME shares that of another service, "
        + "bridge is the usual one.",
      .list(
        ListOperations(
          append: { try join($0, keepsDefault: false) }, put: { try join($0, keepsDefault: true) }, remove: leave,
          identityName: "name"))
    ).with { ($0.traits, $0.completion) = ([.addsFirst], .choices(modes.map(\.key))) },
    list(
      "network-alias", "name", "A further name of the service in its networks.", \.task.networkAliases, { $0 },
      identity: { $0.lowercased() },
      parseIdentity: { $0.lowercased() }),
    choice(
      "endpoint-mode", "vip (the default), or dnsrr: its name resolves to its tasks' addresses.",
      ["vip": false, "dnsrr": true]
    ) {
      $0.task.isRoundRobin = $1
    },
  ]

  static let ingress = [
    list(
      "https", "name[:port]", "Publish it through the ingress under this host name. The port is the container's.",
      \.https, httpsName, identityName: "name", identity: \.host, parseIdentity: { try httpsName($0).host }),
    list(
      "http", "name[:port]", "The same over plain HTTP, without a certificate.", \.http, httpsName,
      identityName: "name", identity: \.host, parseIdentity: { try httpsName($0).host }),
    choice("grpc", "true if the ingress must speak HTTP/2 to it, as gRPC needs.", ["false": false, "true": true]) {
      $0.usesGRPC = $1
    },
  ]

  @Sendable private static func httpsName(_ text: String) throws -> HTTPSName {
    do { return try HTTPSName(text) } catch { throw ValueError(error.message) }
  }

  private static let modes: KeyValuePairs<String, TaskSpec.NetworkMode> = [
    "bridge": .bridge, "host": .host, "none": .none,
  ]

  /// - Parameter keepsDefault: whether a service that is only implicitly in the `default` network remains in it.
  static func join(_ name: String, keepsDefault: Bool) throws -> Change {
    if let mode = modes.first(where: { $0.key == name })?.value {
      return { ($0.task.network, $0.task.networkOf) = (mode, "") }
    }
    if name.hasPrefix("service:") {
      return { ($0.task.network, $0.task.networkOf) = (.none, String(name.trimmingPrefix("service:"))) }
    }
    do { try ClusterNetwork.validate(name: name) } catch { throw ValueError(error.message) }
    return { spec in
      if keepsDefault, spec.task.networks.isEmpty {
        spec.task.networks = [NetworkAttachment(name: ClusterNetwork.default.name)]
      }
      if !spec.task.networks.contains(where: { $0.name.lowercased() == name.lowercased() }) {
        spec.task.networks.append(.init(name: name))
      }
    }
  }

  /// Removes the service from a network or a network mode. A service with no networks left joins `default`.
  @Sendable private static func leave(_ name: String) -> Change {
    { spec in
      if name == "service:\(spec.task.networkOf)"
        || modes.contains(where: { $0.key == name && $0.value == spec.task.network })
      {
        return (spec.task.network, spec.task.networkOf) = (.bridge, "")
      }
      let service = spec.name
      guard spec.task.memberships.contains(where: { $0.name == name.lowercased() }) else {
        throw FieldError { _ in "service \(service) is not in network \(name); see 'warren service inspect \(service)'"
        }
      }
      if spec.task.networks.isEmpty {
        throw FieldError {
          "default is the only network of service \(service); give it another with \($0("network-add"))"
        }
      }
      spec.task.networks.removeAll { $0.name.lowercased() == name.lowercased() }
      if spec.task.networks == [NetworkAttachment(name: ClusterNetwork.default.name)] { spec.task.networks = [] }
    }
  }
}
