import ClusterModel

/// The setters for the keys of a service.
extension ComposeService {
  static let setters: [String: Setter] = [
    "image": { $0.spec.task.container.image = try $1.text() },
    "build": { $0.build = try ImageBuild($1, $0.reading) },
    "command": { $0.spec.task.container.args = try ComposeCommand.words(of: $1, $0.reading) },
    "entrypoint": { service, value in
      let words = try ComposeCommand.words(of: value, service.reading)
      service.spec.task.container.entrypoint = words == [""] ? [] : words
    },
    "labels": { $0.spec.labels.merge(try labels($1)) { $1 } },
    "label_file": { service, value in
      service.spec.labels.merge(try ComposeEnvironment.variables(inFiles: value).map(\.keyAndValue)) { $1 }
    },
    "ports": { service, value in
      let ports = try value.list().flatMap {
        try ComposePort($0).ports(in: service.spec.task.network, defaultAddress: service.hostAddress, service.reading)
      }
      // Files often publish a port on both 0.0.0.0 and [::]. Keep only [::], which also serves IPv4.
      let both = ports.filter { $0.hostIP == "::" }
      let needed = ports.filter { port in port.hostIP != "0.0.0.0" || !both.contains(where: port.conflicts) }
      service.spec.task.ports = needed.keepingLast {
        "\(["0.0.0.0", "::"].contains($0.hostIP) ? "" : $0.hostIP) \($0.hostPort) \($0.containerPort) \($0.transport)"
      }
    },
    "volumes": { service, value in
      service.volumes += try value.list().map { [resources = service.resources] in try ComposeVolume($0, resources) }
    },
    "tmpfs": { $0.volumes += try $1.listOrOne().map(ComposeVolume.init(tmpfs:)) },
    "volumes_from": { $0.volumesFrom = try $1.list().map(ComposeVolumeSharing.Item.init) },
    "secrets": { $0.spec.task.container.secrets = try $0.references($1, .secret, directory: "/run/secrets/") },
    "configs": { $0.spec.task.container.configs = try $0.references($1, .config, directory: "/") },
    "deploy": { try $0.setDeploy($1) },
    "healthcheck": { service, value in try ComposeHealth.set(&service.spec.task, value, service.resources.reading) },
    "stop_grace_period": { $0.spec.task.container.stopGrace = try $1.text(DurationText.parse) },
    "stop_signal": { $0.spec.task.container.stopSignal = try $1.text(SignalName.parse) },
    // Drop the trailing colon that an unset variable leaves, as in ":" or "1000:".
    "user": { $0.spec.task.container.user = try $1.text().replacing(/:$/, with: "") },
    "working_dir": { $0.spec.task.container.workingDirectory = try $1.text() },
    "hostname": { $0.spec.task.container.hostname = try $1.text() },
    "container_name": { $0.containerName = try $1.text() },
    "links": { $0.links = try $1.texts().map(link) },
    "external_links": { service, value in
      for item in try value.list() {
        let (name, alias) = link(try item.text())
        if name != alias {
          try service.reading.leaveOut(item, "share an external network, and give that service the alias")
        }
      }
    },
    "network_mode": { try $0.setNetworkMode($1) },
    "restart": { try $0.setRestart($1) },
    "scale": { try $0.setReplicas($1) },
    "cpus": { $0.spec.task.limits.nanoCPUs = try $1.text(CoreCount.parse) },
    "mem_limit": { $0.spec.task.limits.memoryBytes = try $1.text(ByteSize.parse) },
    "mem_reservation": { $0.spec.task.reservations.memoryBytes = try $1.text(ByteSize.parse) },
    "pids_limit": { $0.spec.task.pidsLimit = try $1.text(NumberText.pidsLimit) },
    "depends_on": { try $0.setDependencies($1) },
    "post_start": { $0.options.postStart = try $1.list().map($0.hook) },
    "pre_stop": { $0.options.preStop = try $1.list().map($0.hook) },
  ]

  mutating func setReplicas(_ value: DocumentValue) throws {
    let count = try value.text(ReplicaCount.parse)
    if let replicas, replicas != count {
      throw value.error("'scale' and 'deploy.replicas' differ; leave one of the two out")
    }
    replicas = count
  }

  private mutating func setRestart(_ value: DocumentValue) throws {
    let text = try value.text()
    let parts = text.split(separator: ":", maxSplits: 1)
    lifeCycle.statesRestart = true
    switch (parts.first, parts.count) {
    case (nil, _): lifeCycle.statesRestart = false
    case ("no", 1), ("false", 1), ("none", 1): spec.task.restart.condition = .none
    case ("always", 1), ("unless-stopped", 1): spec.task.restart.condition = .any
    case ("on-failure", _):
      spec.task.restart.condition = .onFailure
      guard parts.count == 2 else { return }
      guard let count = Int(parts[1]), count >= 0 else {
        throw value.error("'\(parts[1])' is not a restart count; use for example on-failure:3")
      }
      spec.task.restart.maxAttempts = count
    default:
      throw value.error(
        "'\(text)' is invalid for '\(value.name)'; use \"no\", always, on-failure[:N] or unless-stopped")
    }
  }

  private mutating func setDependencies(_ value: DocumentValue) throws {
    for entry in try ComposeMerge.longForm(of: value, "depends_on").entries() {
      var dependency = Dependency(name: entry.key, place: entry.keyPlace)
      for field in try entry.value.fields() {
        switch field.key {
        case "condition":
          dependency.condition = try field.value.choice([
            ("service_started", .started), ("service_healthy", .healthy),
            ("service_completed_successfully", .completed),
          ])
        case "required": dependency.isRequired = try field.value.flag()
        case "restart": dependency.restarts = try field.value.flag()
        default: throw DocumentError.unknown(field, ["condition", "required", "restart"])
        }
      }
      dependencies.append(dependency)
    }
  }

  /// Reads a service's `secrets` or `configs`.
  /// - Parameter directory: the directory in the container for relative targets.
  private func references(_ value: DocumentValue, _ kind: ExternalObject.Kind, directory: String) throws
    -> [SecretReference]
  {
    try value.list().map { item in
      guard let source = try (item.isMapping ? item.field("source") : item)?.text() else {
        throw item.error("a \(kind) has no source; give one with source: NAME")
      }
      var reference = SecretReference(
        name: try resources.name(of: kind, source, at: item.place), target: source, mode: 0o444)
      for field in item.isMapping ? try item.fields() : [] where field.key != "source" {
        switch field.key {
        case "target": reference.target = try field.value.text()
        case "uid": reference.uid = UInt32(try field.value.integer())
        case "gid": reference.gid = UInt32(try field.value.integer())
        case "mode":
          reference.mode = try field.value.fileMode(atMost: 0o777)
          guard field.value.isLiteral, ["400", "440", "444", "500"].contains(try field.value.text()) else { break }
          let octal = String(reference.mode, radix: 8)
          reading.warn(field.value, "is a decimal number, which means 0\(octal); write 0\(reference.mode)")
        default: throw DocumentError.unknown(field, ["source", "target", "uid", "gid", "mode"])
        }
      }
      if reading.isStack, reference.mode & 0o004 == 0 { reference.isOwnedByUser = try item.field("uid") == nil }
      reference.target = reading.reader.absolute(
        reference.target.hasPrefix("/") ? reference.target : directory + reference.target)
      return reference
    }.keepingLast { $0.target }
  }

  private static func link(_ text: String) -> (service: String, alias: String) {
    let parts = text.split(separator: ":").map(String.init)
    return (parts.first ?? "", parts.last ?? "")
  }

  /// Reads labels. Skips empty keys, which `- ${OPTIONAL_LABEL}` produces when the variable is unset.
  static func labels(_ value: DocumentValue) throws -> [String: String] {
    Dictionary(try value.pairs().filter { !$0.key.isEmpty }.map { ($0.key, $0.value ?? "") }) { $1 }
  }
}
