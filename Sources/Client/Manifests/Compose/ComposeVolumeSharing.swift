import ClusterModel

/// Resolves `volumes_from`: a service gets another service's named volumes and paths, as if its own `volumes` listed
/// them.
struct ComposeVolumeSharing {
  /// An item of `volumes_from`.
  struct Item {
    let value: DocumentValue
    let source: VolumesFrom
    /// Whether the item has the prefix `container:`, and so names a container, not a service.
    let namesContainer: Bool

    init(_ value: DocumentValue) throws {
      self.value = value
      namesContainer = try value.text().hasPrefix("container:")
      source = try value.text { try VolumesFrom(String($0.trimmingPrefix("container:"))) }
    }
  }

  private static let longestChain = 32

  private var services: [ComposeService]
  private var indexByKey: [String: Int] = [:]
  private var indexByContainerName: [String: Int] = [:]

  static func resolve(_ services: [ComposeService], project: String) throws -> [ComposeService] {
    var sharing = Self(services: services)
    for (index, service) in services.enumerated() {
      sharing.indexByKey[service.key] = index
      let name = service.containerName.isEmpty ? "\(project)-\(service.key)-1" : service.containerName
      sharing.indexByContainerName[name] = index
    }
    for index in services.indices { try sharing.resolve(index, depth: 0) }
    return sharing.services
  }

  /// Adds the shared volumes. As in Docker, if two items have the same target the later one wins, and the service's own
  /// mounts override both.
  private mutating func resolve(_ index: Int, depth: Int) throws {
    for item in services[index].volumesFrom.reversed() {
      guard depth < Self.longestChain else {
        throw item.value.error(
          "volumes_from forms a cycle, or a chain of more than \(Self.longestChain) services; remove one step")
      }
      let source = try find(item)
      try resolve(source, depth: depth + 1)
      services[index] = try Self.share(from: services[source], with: services[index], item)
    }
    services[index].volumesFrom = []
  }

  private func find(_ item: Item) throws -> Int {
    let name = item.source.name
    if let index = (item.namesContainer ? indexByContainerName : indexByKey)[name] { return index }
    throw item.value.error(
      item.namesContainer
        ? "volumes_from names the container '\(name)', which is not in this file; "
          + "list its volumes under volumes, and declare each with external: true"
        : "volumes_from names '\(name)', which is not a service of this file or its selected profiles; check the name")
  }

  private static func share(
    from source: ComposeService, with service: ComposeService, _ item: Item
  ) throws -> ComposeService {
    var service = service
    let volumes = source.volumes.keepingLast { $0.mount.target }.filter { $0.mount.kind != .tmpfs }
    let sockets = source.options.dockerAPIPaths
    if volumes.isEmpty, sockets.isEmpty {
      throw item.value.error(
        "volumes_from finds no volume or path in service \(source.key), and cannot share a VOLUME of its image; "
          + "mount a named volume at that path in \(source.key)")
    }
    let taken = Set(service.volumes.map(\.mount.target) + service.options.dockerAPIPaths)
    for volume in volumes where !taken.contains(volume.mount.target) {
      let mount = volume.mount
      // An anonymous, per-replica or per-node volume cannot be shared, because each service would get its own
      // directory.
      let isPrivate = mount.source.isEmpty || mount.source.contains("{{") || source.isGlobal != service.isGlobal
      if mount.kind == .volume, isPrivate {
        throw item.value.error(
          "volumes_from cannot share \(mount.target) of service \(source.key), which is an anonymous volume or one for "
            + "each replica or node; mount one named volume in both services, as in data:\(mount.target)")
      }
      service.volumes.append(volume.shared(by: item.source))
      // Otherwise this service's mount would ask for a backup by default.
      if volume.backup?.method == .off { service.spec.backups[mount.target] = volume.backup }
      if volume.declinesStandby { service.spec.declinedStandbys.insert(mount.target) }
    }
    service.options.dockerAPIPaths += sockets.filter { !taken.contains($0) }
    if !item.namesContainer, !service.dependencies.contains(where: { $0.name == source.key }) {
      service.dependencies.append(.init(name: source.key, place: item.value.place))
    }
    // Only a node that has the image knows the image's VOLUMEs, so they cannot be shared from here.
    service.reading.warn(
      item.value, "shares only the mounts that this file gives \(source.key), not other VOLUMEs of its image")
    return service
  }
}
