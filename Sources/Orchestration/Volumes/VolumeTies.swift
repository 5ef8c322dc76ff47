package import ClusterModel

/// Which slots use which local volumes, by their services' templates. Volumes that one slot uses must be on one node,
/// and so must every other slot that uses one of them.
package struct VolumeTies {
  package struct User {
    package let service: ClusterService
    package let slot: Int
    /// In lower case, with the slot's current anonymous volumes.
    package let names: [String]

    package var displayName: String { "\(service.spec.name).\(slot)" }
  }

  private var users: [User] = []
  private var usersByName: [String: [Int]] = [:]

  package init(services: some Sequence<ClusterService>, volumes: some Sequence<ClusterVolume>) {
    var shared: Set<String> = []
    var anonymous: [String: [Int: [String]]] = [:]
    for volume in volumes {
      if volume.options.isShared { shared.insert(volume.name.lowercased()) }
      guard let owner = volume.owner, owner.isCurrent, owner.slot > 0 else { continue }
      anonymous[owner.serviceName.lowercased(), default: [:]][owner.slot, default: []].append(volume.name.lowercased())
    }
    let candidates = services.filter {
      !$0.deleting && (anonymous[$0.spec.name.lowercased()] != nil || !$0.volumeSources.isEmpty)
    }
    for service in candidates.sorted(by: { $0.spec.name < $1.spec.name }) {
      guard let replicas = service.spec.mode.replicas else { continue }
      let own = anonymous[service.spec.name.lowercased()] ?? [:]
      for slot in Set(1...max(replicas, 1)).union(own.keys).sorted() {
        let names = service.volumeNames(ofSlot: slot).filter { !shared.contains($0) } + (own[slot] ?? [])
        for name in names { usersByName[name, default: []].append(users.count) }
        users.append(User(service: service, slot: slot, names: names))
      }
    }
  }

  /// All volumes and slots that must be on one node with these volumes.
  package func group(of start: [String]) -> (names: [String], users: [User]) {
    var (names, found) = (Set(start.map { $0.lowercased() }), Set<Int>())
    var open = Array(names)
    while let name = open.popLast() {
      for index in usersByName[name] ?? [] where found.insert(index).inserted {
        open += users[index].names.filter { names.insert($0).inserted }
      }
    }
    return (names.sorted(), found.sorted().map { users[$0] })
  }
}

extension ClusterService {
  /// Of its template, and of the one that an unfinished rollout may return to.
  package var volumeSources: [String] {
    let previous = isRolling ? rollout.flatMap { template(of: $0.from) } : nil
    return (spec.task.namedVolumes + (previous?.namedVolumes ?? [])).map(\.source)
  }

  /// In lower case, without those whose name depends on the node or the task.
  package func volumeNames(ofSlot slot: Int) -> [String] {
    let template = TaskTemplate(service: id, name: spec.name, slot: slot)
    return Set(volumeSources.compactMap { template.resolve($0)?.lowercased() }).sorted()
  }
}
