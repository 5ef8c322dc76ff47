import ClusterModel

/// The keys `pre_start`, `post_start` and `pre_stop`.
extension ComposeService {
  private static let hookKeys = ["command", "user", "privileged", "working_dir", "environment"]
  /// The keys of `StepSettings`.
  private static let settingKeys = [
    "entrypoint", "privileged", "read_only", "cap_add", "cap_drop", "group_add", "cpus", "mem_limit",
  ]

  func hook(_ value: DocumentValue) throws -> LifecycleHook {
    try value.requireKeys(among: Self.hookKeys)
    return try commonPart(of: value, hasImage: false)
  }

  /// Call this when the service's other keys have been read, because the steps inherit them.
  mutating func readSteps(of service: DocumentValue) throws {
    options.preStart = try service.field("pre_start")?.list().map { try step($0, of: service) } ?? []
  }

  private func step(_ value: DocumentValue, of service: DocumentValue) throws -> LifecycleHook {
    let known = Self.hookKeys + Self.settingKeys + ["image", "env_file", "per_replica"]
    for field in try value.fields() where !known.contains(field.key) {
      let isOfService = [Self.setters, Self.optionSetters, Self.stackSetters].contains { $0[field.key] != nil }
      guard isOfService || Self.otherKeys[field.key] != nil || field.key == "networks" else {
        throw DocumentError.unknown(field, known)
      }
      reading.leaveOut(field, "a step has its service's; make the step a service that this one depends on")
    }
    for entry in try value.entries(keepingResets: true) {
      let removesVariables = entry.value.tag == "!override" && entry.key.hasPrefix("env")
      guard entry.value.tag == "!reset" || removesVariables else { continue }
      reading.leaveOut(entry.keyPlace, "\(entry.value.name): \(entry.value.tag)", "give the value that the step needs")
    }
    if let flag = try value.field("per_replica"), try flag.flag() {
      try reading.leaveOut(flag, "a step runs once for all replicas")
    }
    let image = try value.field("image")?.text() ?? ""
    var step = try commonPart(of: value, hasImage: !image.isEmpty)
    step.image = image
    if let files = try value.field("env_file") {
      // As in a merge of files, `environment` wins over every env file.
      let stated = Set(try service.field("environment")?.pairs().map(\.key) ?? [])
      let variables = try ComposeEnvironment.variables(inFiles: files).filter { !stated.contains($0.keyAndValue.key) }
      step.env = variables + step.env
    }
    step.settings = try settings(of: value, in: service, isPrivileged: step.isPrivileged)
    return step
  }

  /// Merges the step's keys into the service's, by the rules for override files.
  /// - Returns: nil if that changes nothing but what `isPrivileged` says already.
  private func settings(of step: DocumentValue, in service: DocumentValue, isPrivileged: Bool) throws -> StepSettings? {
    var inherited = self
    if isPrivileged { inherited.options.isPrivileged = true }
    var merged = inherited
    for entry in try step.entries() where Self.settingKeys.contains(entry.key) {
      let path = ["services", key, entry.key]
      let value =
        try service.field(entry.key).map { try ComposeMerge.merge($0, [entry.value], at: path) } ?? entry.value
      if !value.isNull { try (Self.setters[entry.key] ?? Self.optionSetters[entry.key])?(&merged, value) }
    }
    var settings = StepSettings(of: merged.spec.task)
    if settings == StepSettings(of: inherited.spec.task) { return nil }
    settings.capDrop.removeAll(where: settings.capAdd.filter { $0 != "ALL" }.contains)
    return settings
  }

  private func commonPart(of value: DocumentValue, hasImage: Bool) throws -> LifecycleHook {
    var hook = LifecycleHook(
      command: try value.field("command").map { try ComposeCommand.words(of: $0, reading) } ?? [])
    if hook.command.isEmpty, !hasImage {
      throw value.error("'\(value.name)' has no command; give one with command: PROGRAM")
    }
    hook.user = try value.field("user")?.text() ?? ""
    hook.isPrivileged = try value.field("privileged")?.flag() ?? false
    hook.workingDirectory = try value.field("working_dir")?.text() ?? ""
    hook.env = try value.field("environment").map { try ComposeEnvironment.variables($0.pairs(), $0.scope) } ?? []
    return hook
  }
}
