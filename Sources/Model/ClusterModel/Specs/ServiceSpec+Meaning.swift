extension ServiceSpec {
  /// The label with the stack that a service, network, volume, secret or config belongs to. Swarm uses the same label.
  package static let stackLabel = "com.docker.stack.namespace"
  /// The label with the `name` of the Compose file from which `warren apply` created a service.
  package static let projectLabel = "com.docker.compose.project"
  /// The label that stores a service's `container_name`, or the `--name` given to a one-off container.
  package static let containerNameLabel = "io.warren.container-name"
  /// The service labels that Warren itself sets.
  package static let ownLabels: Set = [stackLabel, projectLabel, containerNameLabel, autoRemoveLabel]

  package var containerName: String? { labels[Self.containerNameLabel] }

  /// The stack that the service belongs to, if any.
  package var stack: String? { labels[Self.stackLabel].flatMap { $0.isEmpty ? nil : $0 } }

  /// Replaces each `{{index .Service.Labels "KEY"}}` placeholder with the label's value. This happens before the spec
  /// is stored, because workers receive only tasks, which do not include the service's labels.
  package mutating func expandLabelTemplates() {
    func expand(_ text: String) -> String {
      guard text.utf8.contains(UInt8(ascii: "{")) else { return text }
      return text.replacing(/\{\{ *index +\.Service\.Labels +"([^"]*)" *\}\}/) { [labels] in labels[String($0.1)] ?? ""
      }
    }
    var container = task.container
    // For the same reason, the container gets the labels that its log driver sends.
    for key in container.options.logLabels where labels[key] != nil { container.labels[key] = labels[key] }
    (container.env, container.hostname) = (container.env.map(expand), expand(container.hostname))
    for index in container.mounts.indices where container.mounts[index].kind == .volume {
      container.mounts[index].source = expand(container.mounts[index].source)
    }
    container.options.livePaths.sort { $0.target < $1.target }
    task.container = container
  }
}

extension TaskSpec {
  /// The template in canonical form, which is equal for two templates that differ only in order or spelling.
  package var meaning: TaskSpec {
    var task = self
    var container = container
    container.env = Dictionary(container.env.map { ($0.keyAndValue.key, $0) }) { $1 }.values.sorted()
    for index in container.mounts.indices {
      container.mounts[index].target = container.mounts[index].target.normalisedPath
      if container.mounts[index].kind == .bind {
        container.mounts[index].source = container.mounts[index].source.normalisedPath
      }
      container.mounts[index].tmpfsOptions.sort()
    }
    container.mounts.sort { $0.target < $1.target }
    container.ulimits.sort { $0.name < $1.name }
    for list in [\ContainerSpec.secrets, \.configs, \.secretEnv] {
      container[keyPath: list].sort { $0.target < $1.target }
    }
    let sets: [WritableKeyPath<ContainerSpec, [String]>] = [
      \.capAdd, \.capDrop, \.devices, \.options.sysctls, \.options.extraHosts, \.options.groups,
      \.options.securityOptions,
      \.options.deviceCgroupRules, \.options.dnsOptions, \.options.dockerAPIPaths, \.options.exposedPorts,
      \.options.unsetEnv,
    ]
    for list in sets { container[keyPath: list] = Set(container[keyPath: list]).sorted() }
    task.container = container
    for index in ports.indices where ports[index].hostIP == "0.0.0.0" { task.ports[index].hostIP = "" }
    task.ports.sort {
      ($0.hostPort, $0.transport.rawValue, $0.hostIP) < ($1.hostPort, $1.transport.rawValue, $1.hostIP)
    }
    task.placement.constraints = Set(placement.constraints).sorted()
    task.networks = memberships.sorted(on: \.name).map {
      NetworkAttachment(name: $0.name, aliases: Set($0.aliases).sorted(), address: $0.address)
    }
    task.networkAliases = []
    return task
  }
}
