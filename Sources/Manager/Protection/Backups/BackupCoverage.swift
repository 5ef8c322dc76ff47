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
    /// Whether a service writes to the data, and no rule exempts it. A backup without such data has failed.
    var isRequired: Bool

    func isIn(stack: String) -> Bool { stack.isEmpty || stacks.contains(stack) }

    /// Why a backup has left the data out, and how to include it.
    var leftOutReason: String {
      let optOut = item.volume.backupCommand("--no-backup")
      return exclusion ?? "no destination covers it; see 'warren backup add --help', or opt out: \(optOut)"
    }
  }

  /// One mount of a volume by a service.
  private struct Use {
    var service: String
    var writes: Bool
    var node: NodeID
    var isMeantToRun: Bool
    var ofMount: BackupPolicy?
    var ofService: BackupPolicy?

    var policy: BackupPolicy? { ofMount ?? ofService }
  }

  /// The default directories of container engines. A node also knows its own data directory.
  private static let engineStates = ["docker", "containerd", "containers", "warren"].map { "/var/lib/\($0)" }

  /// The volumes and paths, sorted by name. Volumes that have never had data are left out.
  private(set) var entries: [Entry] = []

  /// - Parameter node: limits the entries to this node; nil for all nodes.
  init(_ view: StoreView, on node: NodeID? = nil) {
    let all = view.volumes.filter { $0.hasData && $0.disposal == nil }
    let shares = Set(all.filter(\.options.isShared).map(\.id))
    let volumes = all.filter { node == nil || $0.nodeID == node || shares.contains($0.id) }
    let local = Set(volumes.compactMap(\.nodeID)).flatMap(view.tasks(onNode:))
    let ofShares = shares.isEmpty ? [] : view.tasks.filter { !shares.isDisjoint(with: $0.volumeIDs) }
    let uses = Self.uses(by: local + ofShares, in: view)
    entries = volumes.sorted(on: \.backupName).map { Self.entry(of: $0, uses[$0.id] ?? [], in: view) }
      .filter { node == nil || $0.item.volume.nodeID == node }
    excludeParts(in: view)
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

  /// The required data that a backup of `saved` does not contain.
  func leftOut(by saved: [BackupPlan.Item]) -> [Entry] {
    let ids = Set(saved.map(\.volume.id))
    return entries.filter { entry in
      let volume = entry.item.volume
      return entry.isRequired && !ids.contains(volume.id) && !saved.contains { volume.isInside($0.volume) }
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
      guard let service = view.service(task.serviceID), let node = task.nodeID,
        task.revision == service.revision || !task.status.state.isTerminal
      else { continue }
      for binding in task.allVolumes(imageVolumes: task.status.anonymousVolumes) + task.paths {
        let isReadOnlyMount = binding.options.boundPath == nil && binding.options.mountOptions.contains("ro")
        var use = Use(
          service: service.spec.name,
          writes: task.spec.container.mount(at: binding.target)?.readOnly != true && !isReadOnlyMount,
          node: node, isMeantToRun: task.isMeantToRun,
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
  /// method wins. The default of an implicit backup outranks only another service's `backup: false` for all its data.
  private static func deciding(_ uses: [Use], of volume: ClusterVolume) -> Use? {
    let asksByDefault = volume.kind != .absolutePath && !volume.needsMount
    let asking = uses.filter { $0.policy == nil ? asksByDefault : $0.policy?.method != .off }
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
    item.isImplicit = policy == nil && (volume.kind == .absolutePath || volume.needsMount)
    if volume.backup == nil, policy?.method == .command { item.service = use?.service ?? "" }
    if volume.options.isShared, volume.nodeID == nil {
      // A network volume is saved by a node that has mounted it, and so can reach it. A command needs its own service.
      let known = uses.filter { view.node($0.node) != nil && ["", $0.service].contains(item.service) }
      let rank = { (use: Use) in (use.isMeantToRun ? 0 : 1, use.writes ? 0 : 1, use.node) }
      item.volume.nodeID = known.min { rank($0) < rank($1) }?.node
    }
    let isWritten = uses.contains(where: \.writes)
    let exemption = exemption(
      of: item, policy, isWritten: isWritten || hasWriterWithoutTask(volume, in: view), in: view)
    return Entry(
      item: item, stacks: Set(stacks), inherited: inherited, exclusion: exemption ?? obstacle(to: item, uses, in: view),
      isRequired: isWritten && exemption == nil)
  }

  /// Whether a path belongs to a service that is scaled to zero, or to a stack that is down. Readers have no keys.
  private static func hasWriterWithoutTask(_ volume: ClusterVolume, in view: StoreView) -> Bool {
    volume.lastUsers.contains { user in
      view.service(named: user.service)?.spec.task.writtenPaths.contains(volume.path)
        ?? (!user.stack.isEmpty && volume.keys?.isEmpty == false)
    }
  }

  /// Why the data needs no backup.
  private static func exemption(
    of item: BackupPlan.Item, _ policy: BackupPolicy?, isWritten: Bool, in view: StoreView
  ) -> String? {
    let volume = item.volume
    if policy?.method == .off { return "it has opted out" }
    if volume.kind == .superseded, policy == nil { return "it was superseded by a failover" }
    if let obstacle = volume.obstacleToBackups { return obstacle }
    if !isWritten, item.isImplicit || volume.options.isShared && volume.nodeID == nil {
      return "no service writes to it"
    }
    if volume.hold == .lost || volume.nodeID == nil { return "its data is on no node" }
    guard item.isImplicit, volume.isPath else { return nil }
    // One of Docker's volumes is a service's data, although the engine keeps it.
    if engineStates.contains(where: volume.path.overlaps), !volume.path.hasPrefix("/var/lib/docker/volumes/") {
      return "it holds the state of a container engine"
    }
    let repositories = view.backupDestinations.map(\.repository).filter { $0.hasPrefix("/") }
    return repositories.contains { $0.normalisedPath.isWithin(volume.path) } ? "it holds a backup repository" : nil
  }

  /// Why the data cannot be saved, although it needs a backup.
  private static func obstacle(to item: BackupPlan.Item, _ uses: [Use], in view: StoreView) -> String? {
    let volume = item.volume
    if item.policy.method == .copy, hasSpreadWriters(volume, uses, in: view) {
      return "its writers run on several nodes, so no copy is of one moment; \(volume.backupChoices(withCopy: false))"
    }
    if item.isOptional, let node = volume.nodeID.flatMap(view.node), node.description.featureLevel < .release09 {
      return "node \(node.id) runs an older release, which does not save such data; upgrade it"
    }
    guard mayBeOutdated(volume, in: view) else { return nil }
    return "a node that has not answered since the restore may have newer data"
  }

  private static func hasSpreadWriters(_ volume: ClusterVolume, _ uses: [Use], in view: StoreView) -> Bool {
    if volume.options.isShared { return Set(uses.filter { $0.writes && $0.isMeantToRun }.map(\.node)).count > 1 }
    return (volume.shared?.spreadUsers ?? []).compactMap(view.service(named:)).contains { service in
      service.spec.task.container.mounts.contains {
        !$0.readOnly && ($0.dataPath ?? $0.source) == (volume.isPath ? volume.path : volume.name)
      }
    }
  }

  /// Excludes an implicit path whose files are saved with a directory around it. An implicit directory does not count:
  /// if it grows too large, a database inside it must still be saved.
  private mutating func excludeParts(in view: StoreView) {
    let outers = entries.filter { $0.exclusion == nil && !$0.item.isImplicit && $0.item.policy.method != .command }
    for (index, entry) in entries.enumerated() where entry.item.isImplicit && entry.exclusion == nil {
      let outer = outers.first { outer in
        entry.item.volume.isInside(outer.item.volume)
          && view.backupDestinations.allSatisfy { outer.isIn(stack: $0.stack) || !entry.isIn(stack: $0.stack) }
      }
      entries[index].exclusion = outer.map { "it is saved as a part of \($0.item.volume.backupName)" }
    }
  }

  /// Groups the data that must be copied at the same moment. An optional item is a group of its own, and joins the
  /// groups of its services' other data into a moment.
  private mutating func assignGroups(in view: StoreView) {
    var records = view.volumes.indexed(by: \.id)
    // Use the policies just computed, because the stored `inheritedBackup` may be out of date.
    for entry in entries { records[entry.item.volume.id]?.inheritedBackup = entry.inherited }
    let copied = entries.indices.filter { entries[$0].exclusion == nil && entries[$0].item.policy.method == .copy }
    let optional = copied.filter { entries[$0].item.isOptional }
    assign(\.group, to: copied.filter { !entries[$0].item.isOptional }, records, in: view)
    if optional.isEmpty { return }
    for index in optional { records[entries[index].item.volume.id]?.inheritedBackup = BackupPolicy(.copy) }
    assign(\.moment, to: copied.filter { !entries[$0].item.volume.options.isShared }, records, in: view)
  }

  /// Gives the entries of each moment in the graph of `records` the id of its first member.
  private mutating func assign(
    _ key: WritableKeyPath<BackupPlan.Item, String>, to indices: [Int], _ records: [VolumeID: ClusterVolume],
    in view: StoreView
  ) {
    if indices.isEmpty { return }
    let graph = DataGraph(services: view.services, records: Array(records.values), nodes: view.nodes)
    var names: [VolumeID: String] = [:]
    for volume in indices.map({ entries[$0].item.volume }) where names[volume.id] == nil {
      for member in graph.sameMoment(as: [volume]).records where member.nodeID == volume.nodeID {
        names[member.id] = names[member.id] ?? volume.id.rawValue
      }
    }
    for index in indices { entries[index].item[keyPath: key] = names[entries[index].item.volume.id] ?? "" }
  }
}
