import ClusterModel
import WarrenAPI

/// What a deployer may do to each field of a service: change what runs, never what that can reach.
///
/// A field without a rule must stay as it is.
struct ServiceLimits {
  private struct Rule {
    /// Returns the Compose key, and the value where that helps, if the change is not allowed.
    let violation: (_ old: ServiceSpec, _ new: ServiceSpec) -> String?
    let copy: (_ from: ServiceSpec, _ to: inout ServiceSpec) -> Void

    init<Value>(_ field: WritableKeyPath<ServiceSpec, Value>, _ check: @escaping (Value, Value) -> String?) {
      violation = { check($0[keyPath: field], $1[keyPath: field]) }
      copy = { $1[keyPath: field] = $0[keyPath: field] }
    }

    static func free<Value>(_ field: WritableKeyPath<ServiceSpec, Value>) -> Rule { Rule(field) { _, _ in nil } }

    static func fixed<Value: Equatable>(_ field: WritableKeyPath<ServiceSpec, Value>, _ key: String) -> Rule {
      Rule(field) { $0 == $1 ? nil : key }
    }

    static func noAdditions<Item: Hashable>(_ field: WritableKeyPath<ServiceSpec, [Item]>, _ key: String) -> Rule {
      Rule(field) { Set($1).isSubset(of: $0) ? nil : key }
    }

    static func noRemovals(_ field: WritableKeyPath<ServiceSpec, [String]>, _ key: String) -> Rule {
      Rule(field) { Set($1).isSuperset(of: $0) ? nil : key }
    }
  }

  /// Proxies that read the Docker API make routes from these.
  private static let proxyLabels = ["traefik.", "caddy"]

  let ownership: StackOwnership

  /// - Parameter old: nil for a new service.
  /// - Returns: the key of the first change that is not allowed.
  func violation(from old: ServiceSpec?, to new: ServiceSpec) -> String? {
    var reference = old ?? ServiceSpec(name: new.name, task: TaskSpec(container: ContainerSpec(image: "")))
    if old == nil { reference.task.network = .none }
    var rest = new
    for rule in Self.freeRules + Self.fixedRules + resourceRules {
      if let key = rule.violation(reference, new) { return key }
      rule.copy(reference, &rest)
    }
    if let network = foreignNetwork(from: reference.task, to: new.task) { return "networks: \(network)" }
    if rest == reference { return nil }
    return (try? SpecFields.differences(reference, rest).first.map { String($0.prefix { $0 != ":" }) })
      ?? "its settings"
  }

  /// - Returns: the key of a setting that would go with the service, and that a deployer may not remove.
  func obstacleToRemoval(of spec: ServiceSpec) -> String? {
    var bare = spec
    bare.backups = [:]
    bare.standbys = [:]
    bare.https = []
    bare.http = []
    bare.task.ports = []
    return violation(from: spec, to: bare)
  }

  private static var freeRules: [Rule] {
    let service: [Rule] = [
      .free(\.mode), .free(\.update), .free(\.rollback), .free(\.schedule), .free(\.startsAfter),
      .free(\.startsAfterCompletion), .free(\.startsAfterStart), .free(\.usesGRPC),
    ]
    let task: [Rule] = [
      .free(\.task.limits), .free(\.task.reservations), .free(\.task.restart), .free(\.task.pidsLimit),
      .free(\.task.readiness), .free(\.task.liveness), .free(\.task.ignoresImageHealth),
      .free(\.task.imageCheckTimings), .free(\.task.isRoundRobin), .free(\.task.pin),
      .free(\.task.placement.maxPerNode), .free(\.task.placement.spread),
      // `foreignNetwork` judges these two together.
      .free(\.task.networks), .free(\.task.networkAliases),
    ]
    let container: [Rule] = [
      .free(\.task.container.entrypoint), .free(\.task.container.args), .free(\.task.container.env),
      .free(\.task.container.user), .free(\.task.container.workingDirectory), .free(\.task.container.hostname),
      .free(\.task.container.readOnly), .free(\.task.container.initProcess), .free(\.task.container.stopSignal),
      .free(\.task.container.stopGrace), .free(\.task.container.allowNewPrivileges),
    ]
    let options: WritableKeyPath<ServiceSpec, ContainerOptions> = \.task.container.options
    func option<Value>(_ field: WritableKeyPath<ContainerOptions, Value>) -> Rule {
      .free(options.appending(path: field))
    }
    return service + task + container + [
      option(\.extraHosts), option(\.dns), option(\.dnsSearch), option(\.dnsOptions), option(\.groups),
      option(\.shmBytes), option(\.hasTTY), option(\.keepsStdinOpen), option(\.pullPolicy), option(\.logMaxBytes),
      option(\.logMaxFiles), option(\.exposedPorts), option(\.keepsFiles), option(\.unsetEnv), option(\.cpuShares),
      option(\.memorySwapBytes), option(\.logDriver),
    ]
  }

  private static var fixedRules: [Rule] {
    func proxyLabel(_ old: [String: String], _ new: [String: String]) -> String? {
      let changed = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }
      return changed.filter { proxyLabels.contains(where: $0.lowercased().hasPrefix) }.min().map { "labels: \($0)" }
    }
    // It could not undo the removal of a port or a host name, so that is refused too.
    func changedPort(_ old: [PublishedPort], _ new: [PublishedPort]) -> String? {
      let removed = old.first { port in !new.contains(where: port.conflicts) }
      let added = new.first { port in
        !old.contains {
          ($0.hostIP, $0.hostPort, $0.transport) == (port.hostIP, port.hostPort, port.transport)
            && ($0.isMesh || !port.isMesh) && ($0.servesIPv6 || !port.servesIPv6)
        }
      }
      return (added ?? removed).map { "ports: \($0.displayText)" }
    }
    func addedLivePath(_ old: [LivePath], _ new: [LivePath]) -> String? {
      let added = new.first { path in !old.contains { ($0.nodeID, $0.source) == (path.nodeID, path.source) } }
      return added.map { "volumes: \($0.source)" }
    }
    func names(_ field: WritableKeyPath<ServiceSpec, [HTTPSName]>, _ key: String) -> Rule {
      Rule(field) { old, new in
        Set(old.map(\.host)).symmetricDifference(new.map(\.host)).min().map { "x-warren.\(key): \($0)" }
      }
    }
    return [
      Rule(\.labels, proxyLabel), Rule(\.task.container.labels, proxyLabel), Rule(\.task.ports, changedPort),
      Rule(\.task.container.options.livePaths, addedLivePath),
      names(\.https, "https"), names(\.http, "http"),
      Rule(\.task.network) { $1 == .host ? "network_mode: host" : nil },
      Rule(\.task.networkOf) { $1.isEmpty || $0 == $1 ? nil : "network_mode: service:\($1)" },
      Rule(\.task.container.options.oomScoreAdjust) { $1 >= min($0, 0) ? nil : "oom_score_adj" },
      Rule(\.task.container.options.postStart) { $1.contains(where: \.isPrivileged) ? "post_start.privileged" : nil },
      Rule(\.task.container.options.preStop) { $1.contains(where: \.isPrivileged) ? "pre_stop.privileged" : nil },
      // Without them data would lose its protection.
      .fixed(\.backups, "x-warren.backup"), .fixed(\.standbys, "x-warren.standby"),
      .fixed(\.task.container.options.isPrivileged, "privileged"),
      .fixed(\.task.container.options.sharesHostPID, "pid"), .fixed(\.task.container.options.sharesHostIPC, "ipc"),
      .fixed(\.task.container.options.securityOptions, "security_opt"),
      .noAdditions(\.task.container.capAdd, "cap_add"), .noRemovals(\.task.container.capDrop, "cap_drop"),
      .noAdditions(\.task.container.devices, "devices"), .noAdditions(\.task.container.ulimits, "ulimits"),
      .noAdditions(\.task.container.options.sysctls, "sysctls"),
      .noAdditions(\.task.container.options.deviceCgroupRules, "device_cgroup_rules"),
      .noAdditions(\.task.container.options.dockerAPIPaths, "volumes: the Docker socket"),
      .fixed(\.task.container.options.readsDockerLogs, "x-warren.docker_logs"),
      // Its lines could pass for those of a program of the node.
      .fixed(\.task.container.options.logTag, "logging.options.tag"),
      .noRemovals(\.task.placement.constraints, "deploy.placement.constraints"),
    ]
  }

  private var resourceRules: [Rule] {
    func secrets(_ field: WritableKeyPath<ServiceSpec, [SecretReference]>, _ key: String) -> Rule {
      Rule(field) { old, new in
        let added = new.first { used in !ownership.owns(used) && !old.contains { $0.secretID == used.secretID } }
        return added.map { "\(key): \($0.name)" }
      }
    }
    return [
      Rule(\.task.container.image) { $0 == $1 || ownership.mayRun($1) ? nil : "image: \($1)" },
      Rule(\.task.container.mounts) { old, new in
        new.first { !allows($0, beside: old) }.map { "volumes: \($0.source)" }
      },
      secrets(\.task.container.secrets, "secrets"), secrets(\.task.container.secretEnv, "secrets"),
      secrets(\.task.container.configs, "configs"),
    ]
  }

  func allows(_ mount: Mount, beside old: [Mount]) -> Bool {
    if mount.kind == .tmpfs { return true }
    if mount.kind == .volume, mount.source.isEmpty || ownership.owns(volume: mount.source) { return true }
    return old.contains {
      ($0.kind, $0.source, $0.subpath) == (mount.kind, mount.source, mount.subpath)
        && ($0.propagation, $0.recursive) == (mount.propagation, mount.recursive) && (mount.readOnly || !$0.readOnly)
    }
  }

  /// In a network that others share, a new alias could take their traffic. So could a fixed address in any network.
  private func foreignNetwork(from old: TaskSpec, to new: TaskSpec) -> String? {
    new.memberships.first { joined in
      let before = old.memberships.first { $0.name == joined.name }
      if joined.address != nil, joined.address != before?.address { return true }
      if ownership.owns(network: joined.name) { return false }
      return before.map { !Set(joined.aliases).isSubset(of: $0.aliases) } ?? true
    }?.name
  }
}
