import ClusterModel
import ClusterStore
import DataRules
import Orchestration

/// Determines which volumes and paths are backed up, by which method, and which must be saved together. A pure function
/// of the store.
struct BackupCoverage {
  struct Entry {
    var item: BackupPlan.Item
    /// The stacks that own or use the data.
    var stacks: Set<String>
    /// The value that `ClusterVolume.inheritedBackup` should have.
    var inherited: BackupPolicy?
    /// Why the data is not backed up, or nil if it is.
    var exclusion: String?
    /// Whether a service mounts the data writable.
    var isWritten: Bool

    func isIn(stack: String) -> Bool { stack.isEmpty || stacks.contains(stack) }

    /// Names data that a backup has left out, and says how to include it.
    var leftOutText: String {
      "\(item.volume.backupName): \(exclusion ?? "no destination covers it; see: warren backup add --help")"
    }
  }

  /// One mount of a volume by a service.
  private struct Use {
    var service: String
    var writes: Bool
    var ofMount: BackupPolicy?
    var ofService: BackupPolicy?

    var policy: BackupPolicy? { ofMount ?? ofService }
  }

  /// The volumes and paths, sorted by name. Volumes that have never had data are left out.
  private(set) var entries: [Entry] = []

  /// - Parameter node: limits the entries to this node; nil for all nodes.
  init(_ view: StoreView, on node: NodeID? = nil) {
    let volumes = view.volumes.filter { $0.hasData && $0.disposal == nil && (node == nil || $0.nodeID == node) }
    let uses = Self.uses(by: Set(volumes.compactMap(\.nodeID)).flatMap(view.tasks(onNode:)), in: view)
    entries = volumes.sorted(on: \.backupName).map { Self.entry(of: $0, uses[$0.id] ?? [], in: view) }
    for index in entries.indices where Self.mayBeOutdated(entries[index].item.volume, in: view) {
      entries[index].exclusion =
        entries[index].exclusion ?? "a node that has not answered since the restore may have newer data"
    }
    assignGroups(in: view)
  }

  /// Whether a node that has not reported since a restore may have newer data. A backup would then save stale data.
  private static func mayBeOutdated(_ volume: ClusterVolume, in view: StoreView) -> Bool {
    guard view.isOpen(volume) else { return false }
    let tree = [volume] + view.volumes.filter { $0.isInside(volume) }
    return !view.tasks(using: tree).contains { $0.isMeantToRun && !$0.awaitsVerification }
  }

  /// The volumes and paths that are configured with `backup: false`.
  var optedOut: Set<VolumeID> { Set(entries.filter { $0.item.policy.method == .off }.map(\.item.volume.id)) }

  func covered(by destination: BackupDestination) -> [Entry] {
    entries.filter { $0.exclusion == nil && $0.isIn(stack: destination.stack) }
  }

  /// The data that services write to, that has not opted out, and that a backup of `saved` does not contain.
  func leftOut(by saved: [BackupPlan.Item]) -> [Entry] {
    let settled = optedOut.union(saved.map(\.volume.id))
    return entries.filter { entry in
      let volume = entry.item.volume
      return entry.isWritten && !settled.contains(volume.id) && !saved.contains { volume.isInside($0.volume) }
    }
  }

  /// The data of the destination's stacks that its backups leave out.
  func leftOut(at destination: BackupDestination) -> [Entry] {
    leftOut(by: covered(by: destination).map(\.item)).filter { $0.isIn(stack: destination.stack) }
  }

  private static func uses(by tasks: [ClusterTask], in view: StoreView) -> [VolumeID: [Use]] {
    var uses: [VolumeID: [Use]] = [:]
    for task in tasks.sorted(by: { ($0.serviceName, $0.id) < ($1.serviceName, $1.id) }) where !task.isOneOff {
      // Count ended tasks of the current revision too, because a job has only ended tasks between its runs.
      guard let service = view.service(task.serviceID),
        task.revision == service.revision || !task.status.state.isTerminal
      else { continue }
      for binding in task.allVolumes(imageVolumes: task.status.anonymousVolumes) + task.paths {
        var use = Use(
          service: service.spec.name, writes: task.spec.container.mount(at: binding.target)?.readOnly != true,
          ofMount: service.spec.backups[binding.target.normalisedPath]?.ifItHasMethod,
          ofService: service.spec.backups[BackupPolicy.everyTarget]?.ifItHasMethod)
        if binding.isAnonymous, service.spec.isDisposable { use.ofMount = BackupPolicy(.off) }
        if use.writes || use.ofMount != nil { uses[binding.volumeID, default: []].append(use) }
      }
    }
    return uses
  }

  /// The use whose policy applies. A use that asks for a backup, even by default, comes first, so that a sidecar cannot
  /// disable a database's backup. Then a mount's policy takes precedence over a service's policy, and then the safest
  /// method wins.
  private static func deciding(_ uses: [Use], of volume: ClusterVolume) -> Use? {
    let asking = uses.filter { $0.policy == nil ? volume.kind != .absolutePath : $0.policy?.method != .off }
    let order: [BackupPolicy.Method?] = [.command, .copy, nil, .live, .off]
    let rank = { (use: Use) in
      (use.ofMount == nil ? 1 : 0, order.firstIndex(of: use.policy?.method) ?? 0, use.writes ? 0 : 1)
    }
    return (asking.isEmpty ? uses : asking).min { rank($0) < rank($1) }
  }

  private static func entry(of volume: ClusterVolume, _ uses: [Use], in view: StoreView) -> Entry {
    let use = deciding(uses, of: volume)
    let unused = view.isCache(volume) ? BackupPolicy(.off) : volume.inheritedBackup
    let inherited = use == nil ? unused : use?.policy
    let policy = volume.backup ?? inherited
    let owners = [volume.labels[ServiceSpec.stackLabel], volume.origin?.project].compactMap(\.self)
    let stacks = (owners + volume.lastUsers.reversed().map(\.stack)).filter { !$0.isEmpty }
    var item = BackupPlan.Item(volume, policy: policy ?? BackupPolicy(.copy))
    item.stack = stacks.first ?? ""
    item.group = volume.id.rawValue
    if volume.backup == nil, policy?.method == .command { item.service = use?.service ?? "" }
    let exclusion = exclusion(of: volume, policy, in: view)
    return Entry(
      item: item, stacks: Set(stacks), inherited: inherited, exclusion: exclusion,
      isWritten: uses.contains(where: \.writes))
  }

  private static func exclusion(of volume: ClusterVolume, _ policy: BackupPolicy?, in view: StoreView) -> String? {
    if policy?.method == .off { return "it has opted out" }
    if volume.kind == .superseded, policy == nil { return "it was superseded by a failover" }
    if let obstacle = volume.obstacleToBackups { return obstacle }
    if volume.hold == .lost || volume.nodeID == nil { return "its data is on no node" }
    if policy?.method ?? volume.backupMethod == .copy, hasSpreadWriters(volume, in: view) {
      return
        "its writers run on several nodes, so no copy is of one moment; "
        + "to save it anyway: warren volume update \(volume.backupName.shellWord) --backup-live"
    }
    guard volume.kind == .absolutePath, policy == nil else { return nil }
    let outer = view.outermost(volume)
    if outer.id != volume.id { return "it is a part of \(outer.backupName), and has no backup of its own" }
    return "it is an absolute path; cover it with 'warren volume update \(volume.backupName.shellWord) --backup'"
  }

  static func hasSpreadWriters(_ volume: ClusterVolume, in view: StoreView) -> Bool {
    (volume.shared?.spreadUsers ?? []).compactMap(view.service(named:)).contains { service in
      service.spec.task.container.mounts.contains {
        !$0.readOnly && ($0.dataPath ?? $0.source) == (volume.isPath ? volume.path : volume.name)
      }
    }
  }

  /// Groups the data that must be copied at the same moment. A group is named after its first member.
  private mutating func assignGroups(in view: StoreView) {
    var records = view.volumes.indexed(by: \.id)
    // Use the policies just computed, because the stored `inheritedBackup` may be out of date.
    for entry in entries { records[entry.item.volume.id]?.inheritedBackup = entry.inherited }
    lazy var graph = DataGraph(services: view.services, records: Array(records.values), nodes: view.nodes)
    var groups: [VolumeID: String] = [:]
    for index in entries.indices where entries[index].exclusion == nil && entries[index].item.policy.method == .copy {
      let volume = entries[index].item.volume
      if let group = groups[volume.id] {
        entries[index].item.group = group
        continue
      }
      for member in graph.sameMoment(as: [volume]).records where member.nodeID == volume.nodeID {
        groups[member.id] = volume.id.rawValue
      }
    }
  }
}
