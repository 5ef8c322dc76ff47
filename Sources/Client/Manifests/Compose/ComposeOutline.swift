package import ClusterModel

/// The names in a Compose project. An outline can be read even if the services refer to missing files.
package struct ComposeOutline: Sendable {
  package struct Service: Sendable {
    package let key: String
    package let isEnabled: Bool
    package let profiles: [String]
    package let containerName: String?
    /// Whether `up` shows the service's log.
    package let isAttached: Bool
    /// The keys in `depends_on`, `links`, `network_mode` and `volumes_from`.
    package private(set) var dependencies: [String] = []
    /// The dependencies whose restart also restarts this service.
    package private(set) var restartsWith: [String] = []

    init(_ entry: DocumentValue.Entry, isEnabled: Bool) throws {
      let value = entry.value
      key = entry.key
      self.isEnabled = isEnabled
      profiles = try value.field("profiles")?.texts() ?? []
      containerName = try value.field("container_name")?.text()
      isAttached = try value.field("attach")?.flag() ?? true
      dependencies = try value.field("links")?.texts().map { String($0.prefix { $0 != ":" }) } ?? []
      if let mode = try value.field("network_mode")?.text(), mode.hasPrefix("service:") {
        dependencies.append(String(mode.trimmingPrefix("service:")))
      }
      restartsWith = dependencies
      let sources = try value.field("volumes_from")?.list().map(ComposeVolumeSharing.Item.init) ?? []
      dependencies += sources.filter { !$0.namesContainer }.map(\.source.name)
      guard let stated = try value.field("depends_on") else { return }
      for other in try ComposeMerge.longForm(of: stated, "depends_on").entries() {
        dependencies.append(other.key)
        if try other.value.field("restart")?.flag() == true { restartsWith.append(other.key) }
      }
    }

    fileprivate init(deployed spec: ServiceSpec, key keyOf: (String) -> String) {
      let networkOwner = [spec.task.networkOf].filter { !$0.isEmpty }
      key = keyOf(spec.name)
      isEnabled = true
      profiles = []
      containerName = spec.containerName
      isAttached = true
      dependencies = (spec.startsAfter + networkOwner).map(keyOf)
      restartsWith = (spec.restartsWith + networkOwner).map(keyOf)
    }
  }

  package let name: String
  /// False if the name is only that of the project's directory.
  package private(set) var isNamed = true
  package let services: [Service]

  /// The outline of a project's deployed services, for a command that has no file.
  package init(name: String, deployed specs: [ServiceSpec]) {
    self.name = name
    services = specs.map { Service(deployed: $0) { String($0.trimmingPrefix("\(name)_")) } }
  }

  init(_ file: ComposeFile) throws {
    name = file.project.name
    isNamed = file.statedName != nil
    let entries = try file.root.field("services")?.entries() ?? []
    services = try entries.map { try Service($0, isEnabled: file.isEnabled($0)) }
  }
}
