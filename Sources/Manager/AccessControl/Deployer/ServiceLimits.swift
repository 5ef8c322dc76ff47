import ClusterModel
import DataRules
import WarrenAPI

/// Defines which fields of a service a deployer may change. An unlisted field may not change, so a newly added field is
/// refused until someone has decided whether `StackReach` must check it.
enum ServiceLimits {
  private struct Rule {
    /// Returns the Compose key if the change is not allowed.
    let violation: (_ old: ServiceSpec, _ new: ServiceSpec) -> String?
    let copy: (_ from: ServiceSpec, _ to: inout ServiceSpec) -> Void

    init<Value>(
      _ field: WritableKeyPath<ServiceSpec, Value>, _ check: @escaping (ServiceSpec, ServiceSpec) -> String?
    ) {
      violation = check
      copy = { $1[keyPath: field] = $0[keyPath: field] }
    }

    static func free<Value>(_ field: WritableKeyPath<ServiceSpec, Value>) -> Rule { Rule(field) { _, _ in nil } }

    static func option<Value>(_ field: WritableKeyPath<ContainerOptions, Value>) -> Rule {
      let options: WritableKeyPath<ServiceSpec, ContainerOptions> = \.task.container.options
      return .free(options.appending(path: field))
    }

    static func fixed<Value: Equatable>(_ field: WritableKeyPath<ServiceSpec, Value>, _ key: String) -> Rule {
      Rule(field) { $0[keyPath: field] == $1[keyPath: field] ? nil : key }
    }
  }

  /// - Parameters:
  ///   - old: nil for a new service.
  ///   - hasData: whether the service has anonymous volumes with data, which `disposable` would give up.
  /// - Returns: the Compose keys of the changes that are refused regardless of the stack's existing access.
  static func violations(from old: ServiceSpec?, to new: ServiceSpec, hasData: Bool = true) -> [String] {
    let new = new.withFormerStandbyDefault
    let bare = ServiceSpec(name: new.name, task: TaskSpec(container: ContainerSpec(image: "")))
    var reference = old?.withFormerStandbyDefault ?? bare
    if !hasData || !new.isDisposable { reference.isDisposable = new.isDisposable }
    let rules = freeRules + reachRules + protectionRules
    let keys = rules.compactMap { $0.violation(reference, new) }
    var rest = new
    for rule in rules { rule.copy(reference, &rest) }
    if rest == reference { return keys }
    let fields = (try? SpecFields.differences(reference, rest))?.map(\.key) ?? []
    return keys + (fields.isEmpty ? ["its settings"] : fields)
  }

  /// Returns the Compose keys that forbid removing the service, because removal would end its backups or standbys.
  static func obstaclesToRemoval(of spec: ServiceSpec) -> [String] {
    var bare = spec
    bare.backups = [:]
    bare.standbys = [:]
    bare.defaultStandby = nil
    return violations(from: spec, to: bare)
  }

  /// Fields that a deployer may change freely, since they affect only what runs in its own containers.
  private static var freeRules: [Rule] {
    let service: [Rule] = [
      .free(\.mode), .free(\.update), .free(\.rollback), .free(\.schedule), .free(\.startsAfter),
      .free(\.startsAfterCompletion), .free(\.startsAfterStart), .free(\.usesGRPC), .free(\.imageUpdates),
      .free(\.uncopiedTargets), .free(\.restartsWith), .free(\.startsAfterOptional),
    ]
    let task: [Rule] = [
      .free(\.task.limits), .free(\.task.reservations), .free(\.task.restart), .free(\.task.pidsLimit),
      .free(\.task.readiness), .free(\.task.liveness), .free(\.task.ignoresImageHealth),
      .free(\.task.imageCheckTimings), .free(\.task.isRoundRobin), .free(\.task.pin),
      .free(\.task.placement.maxPerNode), .free(\.task.placement.spread),
    ]
    let container: [Rule] = [
      .free(\.task.container.entrypoint), .free(\.task.container.args), .free(\.task.container.env),
      .free(\.task.container.user), .free(\.task.container.workingDirectory),
      .free(\.task.container.readOnly), .free(\.task.container.initProcess), .free(\.task.container.stopSignal),
      .free(\.task.container.stopGrace), .free(\.task.container.allowNewPrivileges),
      // Changing `cap_drop` gains nothing, since a new service would have all of the default capabilities anyway.
      .free(\.task.container.capDrop),
    ]
    return service + task + container + [
      .option(\.extraHosts), .option(\.dns), .option(\.dnsSearch), .option(\.dnsOptions), .option(\.groups),
      .option(\.shmBytes), .option(\.hasTTY), .option(\.keepsStdinOpen), .option(\.pullPolicy), .option(\.logMaxBytes),
      .option(\.logMaxFiles), .option(\.exposedPorts), .option(\.keepsFiles), .option(\.unsetEnv), .option(\.cpuShares),
      .option(\.memorySwapBytes), .option(\.logDriver),
    ]
  }

  /// Fields that can give access outside the stack. They pass here, because `StackReach` checks that access.
  private static var reachRules: [Rule] {
    let service: [Rule] = [
      .free(\.labels), .free(\.https), .free(\.http), .free(\.task.ports), .free(\.task.network),
      .free(\.task.networkOf), .free(\.task.networks), .free(\.task.networkAliases),
    ]
    let container: [Rule] = [
      .free(\.task.container.image), .free(\.task.container.hostname), .free(\.task.container.labels),
      .free(\.task.container.mounts), .free(\.task.container.secrets), .free(\.task.container.secretEnv),
      .free(\.task.container.configs), .free(\.task.container.capAdd), .free(\.task.container.devices),
      .free(\.task.container.ulimits),
    ]
    return service + container + [
      .option(\.livePaths), .option(\.oomScoreAdjust), .option(\.postStart), .option(\.preStop),
      .option(\.isPrivileged), .option(\.sharesHostPID), .option(\.sharesHostIPC), .option(\.securityOptions),
      .option(\.sysctls), .option(\.deviceCgroupRules), .option(\.dockerAPIPaths), .option(\.readsDockerLogs),
      .option(\.logTag), .option(\.preStart), .option(\.logAddress), .option(\.logLabels),
    ]
  }

  /// Fields that protect the copies of data, or keep secrets off untrusted nodes.
  private static var protectionRules: [Rule] {
    let constraints = Rule(\.task.placement.constraints) { old, new in
      var removed = Set(old.task.placement.constraints).subtracting(new.task.placement.constraints)
      // A deploy adds a node constraint for each relative path that is stored on a node. Allow removing that constraint
      // when a bind mount is removed too.
      if old.task.container.mounts.contains(where: { $0.kind == .bind && !new.task.container.mounts.contains($0) }) {
        removed = removed.filter { !$0.hasPrefix(RelativePaths.constraint) }
      }
      return removed.isEmpty ? nil : "deploy.placement.constraints"
    }
    // Without a default, `standby: false` ends no standby.
    let declined = Rule(\.declinedStandbys) { old, new in
      old.defaultStandby == nil || old.declinedStandbys == new.declinedStandbys ? nil : "x-warren.standby"
    }
    return [
      .fixed(\.backups, "x-warren.backup"), .fixed(\.standbys, "x-warren.standby"),
      .fixed(\.defaultStandby, "x-warren.standby"), declined, .fixed(\.isDisposable, "x-warren.disposable"),
      constraints,
    ]
  }
}
