package import ClusterModel

/// Resolves a service's mounts to their data records.
package struct MountRecords {
  package let paths: PathRecords
  /// The records by lower-case name.
  private var named: [String: ClusterVolume] = [:]
  /// The current anonymous volumes, by the lower-case name of their service.
  private var anonymous: [String: [ClusterVolume]] = [:]
  private let nodes: [NodeID]

  package init(_ records: [ClusterVolume], nodes: [NodeID]) {
    self.nodes = nodes.sorted()
    paths = PathRecords(records)
    for record in records {
      named[record.name.lowercased()] = record
      guard let owner = record.owner, owner.isCurrent else { continue }
      anonymous[owner.serviceName.lowercased(), default: []].append(record)
    }
  }

  /// The current anonymous volumes of all of the service's slots, sorted by name.
  package func anonymousVolumes(of service: ClusterService) -> [ClusterVolume] {
    (anonymous[service.spec.name.lowercased()] ?? []).sorted { $0.name < $1.name }
  }

  /// The records that a slot's mount resolves to. A named volume that does not exist yet is returned with an empty id.
  package func records(of mount: Mount, slot: Int, _ service: ClusterService) -> [ClusterVolume] {
    if let path = mount.dataPath { return paths.claims(of: service.spec.name, slot: slot, on: path) }
    let template = TaskTemplate(service: service.id, name: service.spec.name, slot: slot)
    guard mount.kind == .volume, !mount.source.isEmpty, let name = template.resolve(mount.source) else { return [] }
    let further = slot > 0 ? [] : nodes.compactMap { named["\(name)@\($0)".lowercased()] }
    let first = named[name.lowercased()] ?? ClusterVolume(id: "", name: name)
    // A node that has its own `NAME@NODE` volume mounts that, even if the plain-named volume has been moved there.
    return (further.contains { $0.nodeID == first.nodeID } ? [] : [first]) + further
  }
}

extension ClusterVolume {
  private static let globalLabel = "io.warren.volume.global"

  /// Whether a global service mounted the volume last. On the first node such a volume has a plain name, so after the
  /// service's deletion only this label shows it.
  package var isOfGlobalService: Bool {
    get { labels[Self.globalLabel] != nil }
    set { labels[Self.globalLabel] = newValue ? "true" : nil }
  }
}

extension ClusterService {
  /// The slots that have data. A service without replicas counts as having one, and a global service has slot 0.
  package var dataSlots: ClosedRange<Int> { spec.mode.replicas.map { 1...max($0, 1) } ?? 0...0 }

  /// The named volumes of the template that an unfinished rollout may return to.
  var previousVolumes: [Mount] { isRolling ? rollout.flatMap { template(of: $0.from) }?.namedVolumes ?? [] : [] }

  package var volumeSources: [String] { (spec.task.namedVolumes + previousVolumes).map(\.source) }

  /// Whether the service's next task may have an anonymous volume at `target`. Managers learn an image's `VOLUME` paths
  /// only from the reports of its tasks.
  /// - Parameter tasks: the service's own tasks.
  package func mayMount(anonymousVolume target: String, after tasks: some Sequence<ClusterTask>) -> Bool {
    let container = spec.task.container
    if container.mount(at: target) != nil { return true }
    let ofImage = tasks.filter {
      $0.spec.container.image == container.image && $0.status.hasMountedVolumes
        && $0.spec.container.mount(at: target) == nil && !$0.spec.container.covers(target)
    }
    if !ofImage.isEmpty { return ofImage.contains { $0.status.anonymousVolumes.contains(target) } }
    return !revisions.contains { $0.task.container.mount(at: target)?.isAnonymousVolume == true }
  }

  /// The lower-case names of the slot's named volumes, without those whose name depends on the node or the task.
  package func volumeNames(ofSlot slot: Int) -> [String] {
    let template = TaskTemplate(service: id, name: spec.name, slot: slot)
    return Set(volumeSources.compactMap { template.resolve($0)?.lowercased() }).sorted()
  }
}
