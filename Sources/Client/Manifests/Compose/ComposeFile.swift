import ClusterModel

/// Compose files, merged into one: https://github.com/compose-spec/compose-spec/blob/main/spec.md
struct ComposeFile {
  let root: DocumentValue
  let project: ComposeProject
  let reading: ComposeReading
  /// The project name that the caller, the environment or the file gives, if any.
  let statedName: String?
  private var profiles: Set<String>

  private static let keys = [
    "services", "networks", "volumes", "secrets", "configs", "name", "version", "include", "models",
  ]

  /// Whether the document is a Compose file. A native document has neither `services` nor `include`.
  static func isOne(_ document: DocumentValue) -> Bool {
    document.node.mapping?.contains { key, _ in ["services", "include"].contains(key.scalar?.string) } ?? false
  }

  init(_ documents: [DocumentValue], directory: String, name: String? = nil, _ reading: ComposeReading) throws {
    let reader = reading.reader
    var scope = try reading.scope(in: directory, environmentFiles: reader.environmentFiles, lookup: reader.environment)
    let lookup = scope.variables.lookup
    let path = reader.absolute(directory)
    let fallback = String(
      (path.split(separator: "/").last ?? "").lowercased().filter(Self.isProjectCharacter).drop {
        $0 == "_" || $0 == "-"
      })
    func bind(_ name: String) {
      scope.variables = ComposeVariables(budget: scope.variables.budget) {
        $0 == "COMPOSE_PROJECT_NAME" ? name : lookup($0)
      }
    }
    bind(lookup("COMPOSE_PROJECT_NAME") ?? fallback)
    var stated = try documents.filter(\.isMapping).compactMap { try $0.field("name") }.last
    stated?.scope = scope
    statedName = try [name, lookup("COMPOSE_PROJECT_NAME"), stated?.text()].compactMap(\.self).first { !$0.isEmpty }
    project = ComposeProject(name: statedName ?? fallback, directory: path)
    bind(project.name)
    guard let root = try ComposeLoader(reading).load(documents, in: scope) else {
      throw WarrenError(.invalidArgument, "the Compose file is empty; begin it with services:")
    }
    (self.root, self.reading) = (root, reading)
    profiles = Set(
      reader.profiles.isEmpty
        ? (lookup("COMPOSE_PROFILES") ?? "").split { $0 == "," || $0 == " " }.map(String.init) : reader.profiles)
    for name in reader.namedServices {
      profiles.formUnion(try root.field("services")?.field(name)?.field("profiles")?.texts() ?? [])
    }
  }

  private static func isProjectCharacter(_ character: Character) -> Bool {
    character.isASCII && (character.isLetter || character.isNumber || character == "_" || character == "-")
  }

  /// Whether the service has no profiles, or one of its profiles is selected.
  func isEnabled(_ service: DocumentValue.Entry) throws -> Bool {
    let own = try service.value.field("profiles")?.texts() ?? []
    return own.isEmpty || profiles.contains("*") || !profiles.isDisjoint(with: own)
  }

  /// Adds the file's services, and the resources that they use, to the reading's set.
  func declare() throws {
    let all = try checkedServices()
    reading.set.sourceFiles.profiles = profiles.sorted()
    reading.set.isNamed = statedName != nil
    try ComposeUpdate.warnOfOtherKeys(in: root, reading)
    let resources = ComposeResources(root, reading)
    var services: [ComposeService] = []
    for entry in all {
      if try isEnabled(entry), reading.reader.onlyServices?.contains(entry.key) != false {
        services.append(try ComposeService(entry, resources))
      } else {
        reading.set.disabledServices.append(resources.scoped(entry.key))
        guard reading.reader.namedServices.isEmpty else { continue }
        reading.note(entry.value, "is not deployed, because none of its profiles is selected with --profile")
      }
    }
    if services.isEmpty {
      throw root.error("every service has a profile, and none is selected; select one with --profile")
    }
    services = try ComposeVolumeSharing.resolve(services, project: project.name)
    let siblings = ComposeSiblings(services, allKeys: Set(all.map(\.key)))
    let entries = Dictionary(all.map { ($0.key, $0.value) }) { $1 }
    for service in services {
      var declared = try service.declared(among: siblings, project: project)
      declared.statedPullPolicy = try entries[service.key]?.field("pull_policy")?.text()
      let hasDeployReplicas = try entries[service.key]?.field("deploy")?.field("replicas") != nil
      declared.spreadsReplicas = hasDeployReplicas && service.replicas ?? 1 > 1
      declared.spec.imageUpdates = try ComposeUpdate.policy(of: entries[service.key], in: root, reading)
      declared.spec.labels.merge(reading.set.labels) { $1 }
      // Put the stack label on the container too. The worker needs the label for a task's metrics, but cannot see the
      // labels of services.
      declared.spec.task.container.labels.merge(reading.set.labels) { $1 }
      if reading.set.stack == nil, let statedName { declared.spec.labels[ServiceSpec.projectLabel] = statedName }
      declared.spec.expandLabelTemplates()
      if reading.isStack, let entry = entries[service.key] {
        declared.swarm = try SwarmReading(entry, declared.spec.task)
        SwarmReading.warnOfCronjob(declared.spec, in: entry, reading)
      }
      reading.set.services.append(declared)
    }
  }

  private func checkedServices() throws -> [DocumentValue.Entry] {
    for entry in try root.entries() where !entry.key.hasPrefix("x-") && !Self.keys.contains(entry.key) {
      guard entry.value.isMapping, try entry.value.field("image") ?? entry.value.field("build") != nil else {
        throw DocumentError.unknown(entry, Self.keys)
      }
      throw DocumentError(
        entry.keyPlace,
        "service \(entry.key) is at the top level, as in Compose's retired first format; put it under services")
    }
    if let models = try root.field("models") { try reading.leaveOut(models, "run the model's server as a service") }
    if let stack = reading.set.stack, stack.isEmpty || (try? ClusterNetwork.validate(name: stack + "_default")) == nil {
      throw WarrenError(
        .invalidArgument,
        "'\(stack)' is not a stack name; give one of letters, digits, dots, hyphens and underscores: warren stack deploy NAME"
      )
    }
    let services = try root.field("services")?.entries() ?? []
    if services.isEmpty { throw root.error("'services' names no service; there is nothing to apply") }
    return services
  }
}
