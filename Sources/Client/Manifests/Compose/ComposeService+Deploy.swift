import ClusterModel

/// The key `deploy` (https://github.com/compose-spec/compose-spec/blob/main/deploy.md).
extension ComposeService {
  private static let orders = [("start-first", UpdatePolicy.Order.startFirst), ("stop-first", .stopFirst)]
  private static let failureActions = [
    ("pause", UpdatePolicy.FailureAction.pause), ("continue", .proceed), ("rollback", .rollback),
  ]
  private static let conditions = [
    ("any", RestartPolicy.Condition.any), ("on-failure", .onFailure), ("none", .none), ("no", .none), ("always", .any),
    ("unless-stopped", .any),
  ]

  mutating func setDeploy(_ value: DocumentValue) throws {
    for field in try value.fields() {
      switch field.key {
      case "mode":
        (isGlobal, isJob) = try field.value.choice([
          ("replicated", (false, false)), ("global", (true, false)), ("replicated-job", (false, true)),
          ("global-job", (true, true)),
        ])
      case "replicas": try setReplicas(field.value)
      case "labels": spec.labels.merge(try Self.labels(field.value)) { $1 }
      case "update_config": spec.update = try Self.policy(field.value)
      case "rollback_config": spec.rollback = try Self.policy(field.value)
      case "resources": try setResources(field.value)
      case "placement": try setPlacement(field.value)
      case "restart_policy":
        spec.task.restart = try Self.restart(field.value)
        lifeCycle.statesRestart = true
      case "endpoint_mode": spec.task.isRoundRobin = try field.value.choice([("vip", false), ("dnsrr", true)])
      default:
        throw DocumentError.unknown(
          field,
          [
            "mode", "replicas", "labels", "update_config", "rollback_config", "resources", "placement",
            "restart_policy", "endpoint_mode",
          ])
      }
    }
  }

  private static func policy(_ value: DocumentValue) throws -> UpdatePolicy {
    var policy = UpdatePolicy()
    for field in try value.fields() {
      switch field.key {
      case "parallelism": policy.parallelism = .slots(try field.value.integer(0...ServiceSpec.mostReplicas))
      case "delay": policy.delay = try field.value.text(DurationText.parse)
      case "failure_action": policy.failureAction = try field.value.choice(failureActions)
      case "monitor": policy.monitor = try field.value.text(DurationText.parse)
      case "max_failure_ratio": policy.maxFailureRatio = try field.value.ratio()
      case "order": policy.order = try field.value.choice(orders)
      default:
        throw DocumentError.unknown(
          field, ["parallelism", "delay", "failure_action", "monitor", "max_failure_ratio", "order"])
      }
    }
    return policy
  }

  private mutating func setResources(_ value: DocumentValue) throws {
    for kind in try value.fields() {
      guard ["limits", "reservations"].contains(kind.key) else {
        throw DocumentError.unknown(kind, ["limits", "reservations"])
      }
      var resources = kind.key == "limits" ? spec.task.limits : spec.task.reservations
      for field in try kind.value.fields() {
        switch field.key {
        case "cpus": resources.nanoCPUs = try field.value.text(CoreCount.parse)
        case "memory": resources.memoryBytes = try field.value.text(ByteSize.parse)
        case "pids" where kind.key == "limits": spec.task.pidsLimit = try field.value.text(NumberText.pidsLimit)
        case "devices" where kind.key == "reservations": try addReservedDevices(field.value)
        case "devices", "generic_resources": reading.leaveOut(field, "use gpus, or devices under reservations")
        default:
          let keys = ["cpus", "memory", "devices", "generic_resources"]
          throw DocumentError.unknown(field, kind.key == "limits" ? keys + ["pids"] : keys)
        }
      }
      if kind.key == "limits" { spec.task.limits = resources } else { spec.task.reservations = resources }
    }
  }

  private mutating func setPlacement(_ value: DocumentValue) throws {
    for field in try value.fields() {
      switch field.key {
      case "constraints":
        for item in try field.value.list() {
          let text = try item.text()
          // `engine.*` constraints refer to labels of Docker's daemon, which Warren does not have.
          if text.hasPrefix("engine.") {
            try reading.leaveOut(item, "label the nodes, and use node.labels.NAME")
          } else {
            do { spec.task.placement.constraints.append(try Constraint(parsing: text).description) } catch {
              throw item.error(error.message)
            }
          }
        }
      case "max_replicas_per_node": spec.task.placement.maxPerNode = try field.value.integer()
      case "preferences":
        for item in try field.value.list().map({ try $0.field("spread") ?? $0 }) {
          guard let label = try? SpreadText.parse(try item.text()) else {
            reading.note(
              item, "has no effect without node.labels.NAME, as in Swarm: tasks are spread over the nodes anyway")
            continue
          }
          spec.task.placement.spread.append(label)
        }
        spec.task.placement.spread = spec.task.placement.spread.keepingLast { $0 }
      default: throw DocumentError.unknown(field, ["constraints", "max_replicas_per_node", "preferences"])
      }
    }
  }

  private static func restart(_ value: DocumentValue) throws -> RestartPolicy {
    var policy = RestartPolicy()
    for field in try value.fields() {
      switch field.key {
      case "condition": policy.condition = try field.value.choice(conditions)
      case "delay": policy.delay = try field.value.text(DurationText.parse)
      case "max_attempts": policy.maxAttempts = try field.value.integer()
      case "window": policy.window = try field.value.text(DurationText.parse)
      default: throw DocumentError.unknown(field, ["condition", "delay", "max_attempts", "window"])
      }
    }
    return policy
  }
}
