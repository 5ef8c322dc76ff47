import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Orchestration
import Stacks

/// Describes the temporary copy of a stack that tests a backup (a drill) or an update (a rehearsal), and its data.
struct DrillPlan: Sendable {
  struct Service: Sendable {
    let id = ServiceID.random()
    let original: ClusterService
    let node: NodeID
    var spec: ServiceSpec
    /// Limitations to mention in the report, such as mounts whose data is missing from the copy.
    var caveats: [String] = []
    /// The names of the backups that are restored for the service, or that its `verify` command loads.
    var restored: Set<String> = []

    var verifyCommands: [[String]] = []
    /// Whether the original is a long-running server, so that any exit of the copy, even with status 0, is a failure.
    /// Set only in a rehearsal.
    var isServer = false
    /// The paths of the original's anonymous volumes, which its image declares with `VOLUME`. Set only in a rehearsal.
    var imageVolumes: [String] = []
  }

  /// Which version of a project's mounted files a rehearsal gets.
  enum Files {
    /// The files as they are on the nodes now.
    case live
    /// The files that the deploy itself carries, and these changes of the others. The live files cannot tell two
    /// deploys apart.
    case deployed([MountChange])
  }

  /// Where a backed-up database dump is mounted for the verify command, as the file `dump`. It needs its own directory,
  /// because a dump cannot replace the database's files.
  static let dumpDirectory = "/warren-drill"

  private(set) var services: [Service] = []
  private var scratch: DrillVolumes
  private(set) var skipped: [Finding] = []
  /// Maps the name of each running service that a rehearsal leaves out to the reason.
  private(set) var leftOut: [String: String] = [:]
  /// The members of `leftOut` whose node is not up.
  private(set) var awaitsNode: Set<String> = []
  private var files = Files.live
  /// The names of the stack's volumes and paths that have a backup at the destination.
  private var saved: Set<String> = []
  private var networks: [String: ClusterNetwork] = [:]
  private let name: String
  private let view: StoreView
  private let isRehearsal: Bool

  var volumes: [DrillVolumes.Volume] { scratch.all }
  private var labels: [String: String] { scratch.labels }

  /// - Parameter name: the stack name of the copy.
  /// - Throws: if data that is meant to be backed up has no snapshot, or nothing would be tested.
  init(
    of stack: String, as name: String, from destination: BackupDestination, _ listing: RestoreSources.Listing,
    in view: StoreView
  ) throws {
    self.name = name
    self.view = view
    isRehearsal = false
    let items = BackupCoverage(view).covered(by: destination).map(\.item)
    // Implicit data starts empty if it has no snapshot, or if it would hide the backup of a path inside it.
    let covered = items.filter { item in
      !item.isImplicit
        || listing.snapshots.contains { $0.volumeID == item.volume.id && !$0.isIncomplete }
          && !items.contains { $0.volume.id != item.volume.id && $0.volume.isInside(item.volume) }
    }.map(\.volume)
    let originals = view.services(ofStack: stack).filter { !$0.deleting }
    let resolver = MountResolver(view)
    let mounted = originals.flatMap(resolver.data).map(\.record)
    // Also collect the mounted host paths. A read-only mount may have no volume record of its own, yet be backed up.
    let read = originals.flatMap(view.wantedTasks).flatMap { task in
      task.spec.container.mounts.compactMap(\.dataPath).map { (node: task.nodeID, path: $0) }
    }
    let needed = covered.filter { record in
      mounted.contains { $0.id == record.id || $0.isInside(record) }
        || read.contains { $0.node == record.nodeID && record.hostPath.map($0.path.isWithin) == true }
    }
    let choice = SnapshotChoice(listing.snapshots, for: RestoreRequest(.stack, name: stack), in: view)
    let snapshots = choice.snapshots(of: needed)
    scratch = DrillVolumes(ofCopy: name, restoring: snapshots, covering: covered)
    let fitness = SnapshotFitness(listing: listing, view: view)
    for record in needed {
      try fitness.requireNewest(snapshots[record.id], of: record)
      if let snapshot = snapshots[record.id] {
        try fitness.requireWhole(snapshot)
        try fitness.requireData(in: snapshot, of: record)
      }
      let outermost = record.nodeID.flatMap { scratch.savedRecord(for: record, path: record.hostPath, on: $0) }
      saved.insert((outermost ?? record).backupName)
    }
    try add(originals, resolver)
    guard volumes.contains(where: { $0.snapshot?.isEmpty == false }) else {
      let reasons = skipped.map(\.text) + ["see: warren backup list"]
      throw WarrenError(
        .failedPrecondition, "no service that can be started has data in the backup; \(reasons.joined(separator: "; "))"
      )
    }
  }

  /// Plans a rehearsal, which runs on a copy of the live data.
  /// - Parameters:
  ///   - unfit: further services to leave out, by name, each with the reason.
  ///   - uncopied: the volumes and paths that the command leaves out of the copy.
  ///   - view: the store as it would be after the change.
  init(
    rehearsing stack: String, as name: String, without unfit: [String: String] = [:], uncopied: [String] = [],
    files: Files = .live, in view: StoreView
  ) throws {
    self.name = name
    self.view = view
    self.files = files
    isRehearsal = true
    let originals = view.services(ofStack: stack).filter { !$0.deleting }
    let resolver = MountResolver(view)
    let written = view.services.flatMap(\.spec.task.writtenPaths)
    // Do not copy a path that no service writes to, such as a media library. It is mounted read-only instead.
    let covered = originals.flatMap(resolver.data).map(\.record).filter { record in
      record.isPath
        ? record.hasData && written.contains(where: record.path.isWithin)
        : record.hasData && record.kind != .mount || record.hostPath != nil
    }
    let overlaid = Set(UncopiedData(ofStack: stack, naming: uncopied, in: view).reasons.keys)
    scratch = DrillVolumes(ofCopy: name, cloning: covered, overlaying: overlaid)
    leftOut = unfit
    try add(originals, resolver)
  }

  /// Throws if a service's copy would have to run on an outdated node.
  func requireCurrentNodes() throws(WarrenError) {
    guard let obstacle = OutdatedNodes.obstacle(toUsing: services.map(\.node), in: view) else { return }
    throw WarrenError(.failedPrecondition, "the copy of the stack cannot start; \(obstacle)")
  }

  /// Returns a finding for each backup that the drill did not test, because no service in `checked` used it.
  /// - Parameter checked: the services that have passed a check.
  func untested(after checked: [Service]) -> [Finding] {
    saved.subtracting(checked.flatMap(\.restored)).sorted().map {
      Finding(.drillSkipped, ObjectName(.volume, $0), text: "no check has tested the backup of \($0)")
    }
  }

  /// Stores the copy's networks, volumes and services. The volumes' data must already be on their nodes.
  func create(sealer: SecretSealer, in transaction: inout StoreTransaction) throws {
    for network in networks.values { try NetworkRules.create(network, in: &transaction) }
    for volume in volumes { try VolumeRecords.create(volume.record, in: &transaction) }
    for service in services {
      var spec = service.spec
      try spec.task.container.updateSecretReferences { try copyIfUnstored(&$1, sealer, in: &transaction) }
      var copy = try ServiceCreation.createService(id: service.id, spec: spec, in: &transaction)
      copy.imageDigests[copy.revision] = service.original.imageDigests[service.original.revision]
      try transaction.put(copy)
    }
    try StackRecords.syncStack(name, in: &transaction)
  }

  /// Stores a temporary copy of a secret or config that the rehearsed Compose file declares but that is not deployed
  /// yet.
  private func copyIfUnstored(
    _ reference: inout SecretReference, _ sealer: SecretSealer, in transaction: inout StoreTransaction
  ) throws {
    guard let original = view.secret(reference.secretID), let value = view.secretValue(reference.valueID),
      transaction.view.secretValue(value.id) != value
    else { return }
    reference.name = "\(name)_\(original.id)"
    if let known = transaction.view.secret(original.kind, named: reference.name) { return reference.pin(to: known) }
    var secret = ClusterSecret(id: .random(), kind: original.kind, name: reference.name)
    secret.labels = labels
    secret.isMemoryOnly = original.isMemoryOnly
    let sealed = try sealer.seal(try sealer.data(of: value), as: secret, in: transaction.view)
    try SecretRules.put(secret, value: sealed, in: &transaction)
    reference.pin(to: secret)
  }

  private mutating func add(_ originals: [ClusterService], _ resolver: MountResolver) throws {
    // A service that shares another service's network has to be copied after that service.
    for service in originals.sorted(on: \.spec.task.networkOf.count) {
      let name = service.spec.name
      let data = resolver.data(of: service)
      guard let reason = leftOut[name] ?? obstacle(to: service) ?? obstacle(toRehearsing: service, on: data) else {
        try add(service, data: data)
        continue
      }
      if isRehearsal, service.isMeantToRun, service.spec.schedule == nil { leftOut[name] = reason }
      if node(of: service, data: data) == nil { awaitsNode.insert(name) }
      let result = isRehearsal ? "was not rehearsed" : "is skipped"
      skipped.append(Finding(.drillSkipped, ObjectName(.service, name), text: "\(name) \(result), because \(reason)"))
    }
    link()
  }

  private func obstacle(toRehearsing service: ClusterService, on data: [MountedData]) -> String? {
    guard isRehearsal else { return nil }
    if node(of: service, data: data) == nil { return "its node is not up" }
    if let address = calledAddress(of: service) { return "it calls the fixed address \(address), which a copy lacks" }
    let share = data.map(\.record).first { $0.kind == .mount && $0.hostPath == nil && $0.options.type != "tmpfs" }
    return share.map { "its volume \($0.name) is a mount of type \($0.options.type)" }
  }

  /// Returns another service's fixed IP address that appears in this service's configuration, if any. The stack's copy
  /// uses different subnets, so that address would not work there.
  private func calledAddress(of service: ClusterService) -> String? {
    let container = service.spec.task.container
    let texts =
      container.env + container.args + (container.entrypoint ?? []) + container.options.extraHosts
      + container.options.dns
    let words = Set(texts.flatMap { $0.split { !$0.isNumber && $0 != "." } })
    let others = view.services(ofStack: service.spec.stack ?? "").filter { $0.id != service.id }
    return others.flatMap(\.spec.task.fixedAddresses).map(\.description).first { words.contains($0[...]) }
  }

  /// The node for the service's copy, or nil if that node is not up.
  private func node(of service: ClusterService, data: [MountedData]) -> NodeID? {
    let running = view.wantedTasks(of: service).sorted(on: \.slot).compactMap(\.nodeID)
    let homes = data.filter(\.isWritten).compactMap(\.record.nodeID)
    // The Compose file being rehearsed may mount data that is on a different node than the service's current tasks.
    let usable = running.filter { view.isReady($0) && (!isRehearsal || homes.isEmpty || homes.contains($0)) }
    let current = usable.first { view.node($0)?.isOutdated == false } ?? usable.first
    let node =
      copy(of: service.spec.task.networkOf)?.node ?? current ?? homes.first ?? firstNode(of: service, data: data)
    return view.isReady(node) ? node : nil
  }

  /// Chooses a node for a service that has no task, such as a service that the rehearsed Compose file adds.
  private func firstNode(of service: ClusterService, data: [MountedData]) -> NodeID? {
    guard isRehearsal else { return nil }
    return data.compactMap(\.record.nodeID).first
      ?? Scheduler.nodes(fitting: service, beside: view.tasks, nodes: view.nodes, now: service.meta.updatedAt).first
  }

  private func obstacle(to service: ClusterService) -> String? {
    let task = service.spec.task
    if service.spec.schedule != nil { return "it is a scheduled job" }
    if !service.isMeantToRun { return "it is stopped" }
    if !task.networkOf.isEmpty, copy(of: task.networkOf) == nil {
      return "it uses the network of \(task.networkOf)"
    }
    // Refuse a read-only mount of a directory if a live service writes somewhere below it. The copy could reach that
    // service's sockets through the mount.
    let written = Set(view.services.flatMap(\.spec.task.writtenPaths))
    let above = task.container.mounts.filter(\.readOnly).compactMap(\.dataPath).first { path in
      !written.contains(where: path.isWithin) && written.contains { $0.isWithin(path) }
    }
    return DrillIsolation.obstacle(to: task) ?? above.map { "it reads \($0), in which other services write" }
  }

  private func copy(of original: String) -> Service? {
    services.first { $0.original.spec.name.lowercased() == original.lowercased() }
  }

  private mutating func add(_ original: ClusterService, data: [MountedData]) throws {
    let spec = original.spec
    guard let node = node(of: original, data: data) else {
      throw WarrenError(.failedPrecondition, "the node of \(spec.name) is not up; see: warren service ps \(spec.name)")
    }
    let key = spec.name.trimmingPrefix("\(spec.stack ?? "")_").prefix(48)
    var service = Service(
      original: original, node: node, spec: DrillIsolation.copy(of: original, named: "\(name)_\(key)", on: node))
    service.verifyCommands = spec.backups.sorted(on: \.key).map(\.value.verify).filter { !$0.isEmpty }.distinct(
      by: \.self)
    let isDumped =
      spec.backups.values.contains { $0.method == .command } || data.contains { $0.record.backupMethod == .command }
    if isRehearsal, isDumped, !service.verifyCommands.isEmpty {
      service.verifyCommands = []
      service.caveats.append("its verify command was not run, since that is for a dump")
    }
    service.isServer = isRehearsal && view.isServing(original)
    service.spec.labels = labels
    // For a container with this label, the node hides any pipes and sockets in the container's bind mounts.
    service.spec.task.container.labels = [Drill.label: name]
    service.spec.task.networkOf = copy(of: spec.task.networkOf)?.spec.name ?? ""
    service.spec.task.networks = spec.task.memberships.map { membership in
      NetworkAttachment(
        name: network(for: membership.name), aliases: (membership.aliases + [spec.name]).distinct(by: \.self))
    }
    service.spec.task.networkAliases = []
    if case .deployed = files { service.spec.task.container.options.livePaths = [] }
    let local = data.filter { $0.record.nodeID == nil || $0.record.nodeID == node }
    let ofImage = local.filter { spec.task.container.mount(at: $0.target) == nil }.distinct(by: \.target)
    service.spec.task.container.mounts = []
    for data in ofImage where isRehearsal && data.record.hasData { addImageVolume(data, to: &service) }
    let declared = isRehearsal ? [] : ofImage.map { Mount(kind: .volume, target: $0.target) }
    for mount in spec.task.container.mounts + declared {
      try add(mount, of: local.first { $0.target == mount.target }?.record, to: &service)
    }
    services.append(service)
  }

  /// Adds a copy of an anonymous volume. The copy is anonymous too, so the new image sees the data only if it declares
  /// the same `VOLUME`.
  private mutating func addImageVolume(_ data: MountedData, to service: inout Service) {
    scratch.addAnonymous(data, for: service)
    let tasks = view.wantedTasks(of: service.original)
    if tasks.allSatisfy({ $0.status.anonymousVolumes.contains(data.target) }) {
      service.imageVolumes.append(data.target)
    }
  }

  private mutating func add(_ mount: Mount, of record: ClusterVolume?, to service: inout Service) throws {
    let path = mount.dataPath ?? record?.hostPath
    let isWritten = path.map { path in view.services.flatMap(\.spec.task.writtenPaths).contains(where: path.isWithin) }
    let saved = scratch.savedRecord(for: record, path: path, on: service.node)
    if case .deployed(let changes) = files,
      let change = changes.first(where: { $0.service == service.original.spec.name && $0.target == mount.target }),
      path == nil || change.node == service.node
    {
      let copy = try scratch.copyOf(mount, of: record, at: path, with: change, on: service.node)
      return service.spec.task.container.mounts.append(copy)
    }
    let needsScratchVolume = mount.kind == .volume || saved != nil || isWritten == true
    guard needsScratchVolume else {
      var kept = mount
      kept.readOnly = kept.readOnly || mount.kind == .bind
      kept.createsSource = false
      kept.propagation = ""
      kept.recursive = ""
      return service.spec.task.container.mounts.append(kept)
    }
    var copy = Mount(kind: .volume, target: mount.target, readOnly: mount.readOnly)
    copy.noCopy = mount.noCopy || mount.kind == .bind
    let source = record?.backupName ?? path ?? "\(service.original.spec.name):\(mount.target)"
    let hasSnapshotOfFiles = saved.flatMap { scratch.snapshots[$0.id] }.map { $0.kind != .dump } == true
    if let saved, isRehearsal || hasSnapshotOfFiles {
      service.restored.insert(saved.backupName)
      return service.spec.task.container.mounts.append(scratch.copyOf(mount, at: path, in: saved, on: service.node))
    }
    copy.source = scratch.volume(for: source, on: service.node, from: nil)
    service.spec.task.container.mounts.append(copy)
    if isRehearsal {
      if path != nil, record == nil { service.caveats.append("its \(mount.target) is empty in the copy") }
      return
    }
    guard let saved else {
      let isOptedOut = (record?.backup ?? record?.inheritedBackup)?.method == .off
      if record?.hasData == true, !isOptedOut { service.caveats.append("no backup covers its \(mount.target)") }
      return
    }
    guard let dump = scratch.snapshots[saved.id] else {
      throw WarrenError(.notFound, "\(saved.backupName) has no backup that can be restored; run 'warren backup run'")
    }
    guard service.spec.task.container.mount(at: Self.dumpDirectory) == nil else { return }
    let holder = scratch.volume(for: "the dump of \(saved.backupName)", on: service.node, from: dump, as: "dump")
    service.spec.task.container.mounts.append(
      Mount(kind: .volume, source: holder, target: Self.dumpDirectory, readOnly: true))
    if service.verifyCommands.isEmpty {
      service.caveats.append("its \(mount.target) is empty, and no verify command loads \(Self.dumpDirectory)/dump")
    } else {
      service.restored.insert(saved.backupName)
    }
  }

  private mutating func network(for original: String) -> String {
    var network = ClusterNetwork(id: .random(), name: "\(name)_\(networks.count + 1)")
    network.isInternal = true
    network.labels = labels
    if networks[original] == nil { networks[original] = network }
    return networks[original, default: network].name
  }

  /// Gives the copied services the same start dependencies as the original services.
  private mutating func link() {
    for index in services.indices {
      for list in ServiceSpec.dependencyLists {
        let names = services[index].original.spec[keyPath: list].compactMap(copy).map(\.spec.name)
        services[index].spec[keyPath: list] = names
      }
    }
  }
}
