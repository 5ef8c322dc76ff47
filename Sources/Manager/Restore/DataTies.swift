import ClusterModel
import ClusterStore

/// Which volumes and paths are mounted together. Pure.
struct DataTies {
  /// One slot of a service, or a global service on one node.
  private struct User {
    let service: ClusterService
    let mounted: Set<VolumeID>
    let written: Set<VolumeID>
  }

  private let view: StoreView
  private var users: [User] = []

  init(_ view: StoreView) {
    self.view = view
    let resolver = MountResolver(view)
    for service in view.services.sorted(by: { $0.spec.name < $1.spec.name }) where !service.deleting {
      let anonymous = view.volumes.filter { $0.owner?.isOf(service) == true && $0.owner?.isCurrent == true }
      for slot in service.spec.mode.replicas.map({ 1...max($0, 1) }) ?? 0...0 {
        var mounted = anonymous.filter { $0.owner?.slot == slot }
        var written = Set(mounted.map(\.id))
        for mount in service.spec.task.container.mounts {
          let records = resolver.records(of: mount, slot: slot, service)
          mounted += records.filter { view.volume($0.id) != nil && !$0.options.isShared }
          if !mount.readOnly { written.formUnion(records.map(\.id)) }
        }
        for records in Dictionary(grouping: mounted, by: { slot == 0 ? $0.nodeID : nil }).values {
          let ids = Set(records.map(\.id))
          users.append(User(service: service, mounted: ids, written: ids.intersection(written)))
        }
      }
    }
  }

  /// These, and the records that have to be of the same moment.
  func written(with records: [ClusterVolume]) -> [ClusterVolume] { closure(of: records, by: \.written) }

  /// These, and the records that have to be on the same node.
  func placed(with records: [ClusterVolume]) -> [ClusterVolume] { closure(of: records, by: \.mounted) }

  func services(using records: [ClusterVolume]) -> [ClusterService] {
    users.filter { !$0.mounted.isDisjoint(with: records.map(\.id)) }.map(\.service)
  }

  func isWritten(_ record: ClusterVolume) -> Bool { users.contains { $0.written.contains(record.id) } }

  private func closure(of start: [ClusterVolume], by ids: (User) -> Set<VolumeID>) -> [ClusterVolume] {
    var found = start
    var seen = Set(start.map(\.id))
    var open = start
    while let record = open.popLast() {
      let tied = users.map(ids).filter { $0.contains(record.id) }.joined().compactMap(view.volume)
      let next = (tied + view.volumes.filter(record.overlaps)).filter { seen.insert($0.id).inserted }
      found += next
      open += next
    }
    return found.sorted { $0.backupName < $1.backupName }
  }
}

extension ClusterVolume {
  /// Whether its files are part of the other's directory.
  func isInside(_ other: ClusterVolume) -> Bool {
    guard nodeID == other.nodeID, let inner = hostPath, let outer = other.hostPath else { return false }
    return inner.isWithin(outer)
  }
}
