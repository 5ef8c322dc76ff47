import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// A deploy's decisions about paths on shared file systems: which records are shared, and which services use them from
/// any node. Pure. See docs/design/shared-storage.md.
struct SharedPaths {
  let plan: DataPlan

  private var survey: DataSurvey { plan.survey }

  /// The nodes with a network mount that has all known data of the path, if there are such nodes.
  /// - Parameter holders: the nodes that have or may have data in the path.
  func nodes(sharing path: String, with holders: [NodeID]) -> Set<NodeID>? {
    let groups = survey.proofs[path]?.groups.map { Set($0.keys) }.filter { $0.isSuperset(of: holders) }
    return groups?.max { ($0.count, $1.min() ?? "") < ($1.count, $0.min() ?? "") }
  }

  /// The nodes that have the same directory as `node`, by this survey or by an earlier proof.
  func nodes(sharing path: String, withNode node: NodeID?, in view: StoreView) -> Set<NodeID> {
    let recorded = view.volumes.filter { $0.hostPath == path }.compactMap(\.shared?.mounts)
    let groups = (survey.proofs[path]?.groups ?? []) + recorded
    return Set(groups.filter { $0[node ?? ""] != nil }.flatMap(\.keys))
  }

  /// Decides which of the services' writers run on any node. Call it before their paths are placed.
  func spreadWriters(of services: [ClusterService], in transaction: inout StoreTransaction) throws {
    for service in services {
      for mount in service.spec.task.container.mounts where !mount.readOnly || service.spec.mode == .global {
        try setSpread(spreads(service, mount, in: transaction), mount, of: service, in: &transaction)
      }
    }
  }

  /// Lets the services read shared paths from any node, unless they have to be beside a writer. Call it after the
  /// writers' paths are placed.
  func spreadReaders(of services: [ClusterService], in transaction: inout StoreTransaction) throws {
    for service in services where service.spec.mode != .global {
      let mounts = service.spec.task.container.mounts
      for mount in mounts where mount.readOnly && !mounts.contains(where: { $0.source == mount.source && !$0.readOnly })
      {
        let view = transaction.view
        guard let path = path(of: mount, for: service, in: view), survey.proofs[path] != nil else { continue }
        let hasWriter = DataGraph(view).users.contains { user in
          user.localUses.contains { use in
            guard use.writes, let written = use.record.hostPath else { return false }
            let isOfProject = user.service.spec.project != nil && user.service.spec.project == service.spec.project
            return path.isWithin(written) || isOfProject && written.isWithin(path)
          }
        }
        try setSpread(!hasWriter, mount, of: service, in: &transaction)
      }
    }
  }

  /// Lets a service that cannot be beside the path's writers read it from any node.
  /// - Returns: false if the proofs do not allow that.
  func spread(reader service: ClusterService, of path: String, in transaction: inout StoreTransaction) throws -> Bool {
    for mount in service.spec.task.container.mounts where mount.dataPath == path {
      try setSpread(true, mount, of: service, in: &transaction)
    }
    return DataBindings(transaction.view).paths.spreadRecord(of: path, for: service.spec.name) != nil
  }

  /// Stores the proofs in the records of their paths.
  func noteProofs(in transaction: inout StoreTransaction) throws {
    if survey.proofs.isEmpty { return }
    for var record in transaction.view.volumes
    where [.absolutePath, .mount].contains(transaction.view.outermost(record).kind) {
      guard let proof = record.hostPath.flatMap({ survey.proofs[$0] }) else { continue }
      record.shared = proof.sharing(of: record)
      // A new record on a node whose mount is late must not mean the bare mount point.
      if record.shared == nil, record.bindings == 0, let node = record.nodeID {
        let known = transaction.view.volumes.first { $0.hostPath == record.hostPath && $0.shared?.mounts[node] != nil }
        record.shared = known?.shared.map { SharedStorage(mounts: $0.mounts) }
      }
      try SharedRecords.put(record, in: &transaction)
    }
  }

  /// The host path behind a mount, unless that is a relative path of a Compose file.
  private func path(of mount: Mount, for service: ClusterService, in view: StoreView) -> String? {
    guard let path = mount.dataPath else {
      return mount.kind == .volume ? view.volume(named: mount.source)?.hostPath : nil
    }
    return DataBindings(view).paths.relativeRoot(of: path, in: service.spec.task) == nil ? path : nil
  }

  /// Whether the replicas may write from several nodes. They stay together unless the owner has asked for more, since
  /// a database such as SQLite breaks across hosts.
  private func spreads(_ service: ClusterService, _ mount: Mount, in transaction: StoreTransaction) -> Bool {
    let spec = service.spec
    guard let replicas = spec.mode.replicas else { return true }
    guard replicas != 1, !spec.task.pin else { return false }
    // A service that has only read the path from any node has not asked to write from there.
    let hasOnlyRead = transaction.base.service(service.id)?.spec.task.container.mounts.contains {
      $0.source == mount.source && $0.readOnly && !spec.task.container.mounts.contains($0)
    }
    let earlier =
      hasOnlyRead == true ? [] : DataBindings(transaction.base).records(of: mount, for: DataSlot(service, 1))
    if earlier.contains(where: { $0.isSpread(for: spec.name) }) { return true }
    if replicas == 0 { return false }
    let isApart = mount.kind == .bind ? !DataSlot(service, 1).sharesPaths : !spec.task.placement.spread.isEmpty
    return isApart || plan.spreadingServices.contains(spec.name) && !earlier.contains { $0.bindings > 0 }
  }

  private func setSpread(
    _ isWanted: Bool, _ mount: Mount, of service: ClusterService, in transaction: inout StoreTransaction
  ) throws {
    let view = transaction.view
    let name = service.spec.name.lowercased()
    guard let path = path(of: mount, for: service, in: view) else { return }
    let records =
      mount.kind == .bind ? DataBindings(view).paths[path] : [view.volume(named: mount.source)].compactMap(\.self)
    if var current = records.first(where: { $0.isSpread(for: name) }) {
      if isWanted { return }
      current.shared?.spreadUsers.remove(name)
      try SharedRecords.put(current, in: &transaction)
      return
    }
    guard isWanted, var record = recordToSpread(path, among: records, for: service, in: view) else { return }
    record.shared?.spreadUsers.insert(name)
    record = survey.using(record, by: .init(service.spec))
    // The service may have a record on each of its nodes from before the proof. Its running tasks keep those.
    for var other in records where other.id != record.id && other.hasUser(name) {
      other.removeUser(name)
      try transaction.put(other)
    }
    try SharedRecords.put(record, in: &transaction)
  }

  /// Nil unless all directories that the service has used, or could mean, are proven to be one.
  private func recordToSpread(
    _ path: String, among records: [ClusterVolume], for service: ClusterService, in view: StoreView
  )
    -> ClusterVolume?
  {
    let spec = service.spec
    var holders = records.filter { $0.hasUser(spec.name) || !$0.isPath }.compactMap(\.nodeID).filter(view.isReady)
    holders += survey.nodes(where: path, is: .hasContent).filter { spec.allows($0, in: view) }
    if spec.mode == .global { holders += view.nodes.map(\.id).filter { view.isReady($0) && spec.allows($0, in: view) } }
    let recorded = records.compactMap(\.shared).map { Set($0.mounts.keys) }.first { $0.isSuperset(of: holders) }
    // A task waits on a node whose proven mount is late.
    holders.removeAll { node in
      records.contains { ![nil, survey.proofs[path]?.mounts[node]].contains($0.shared?.mounts[node]) }
    }
    guard let nodes = nodes(sharing: path, with: holders) ?? recorded, let first = nodes.min() else { return nil }
    let isInGroup = { (record: ClusterVolume) in
      record.nodeID.map(nodes.contains) ?? true || record.shared?.mounts.keys.contains(where: nodes.contains) == true
    }
    // A node that is down may have a directory of its own.
    guard records.allSatisfy({ isInGroup($0) || $0.isPath && !$0.hasUser(spec.name) }) else { return nil }
    var record = records.first(where: isInGroup) ?? ClusterVolume(id: .random(), path: path, on: first)
    record.nodeID = record.nodeID ?? first
    record.shared = survey.proofs[path]?.sharing(of: record) ?? record.shared
    return record.shared == nil ? nil : record
  }

  func findings(about services: [ClusterService], in view: StoreView) -> [Finding] {
    services.sorted(on: \.spec.name).flatMap { unsharedDirectories(of: $0, in: view) } + losses(of: services, in: view)
  }

  /// Names the nodes on which the service writes to their own disk, in a path that other nodes share, or says
  /// why the sharing could not be tested.
  private func unsharedDirectories(of service: ClusterService, in view: StoreView) -> [Finding] {
    let spec = service.spec
    return Set(spec.task.writtenPaths).sorted().compactMap { path in
      if let failure = survey.proofs[path]?.failure(at: path) {
        return Finding(.standby, ObjectName(.service, spec.name), text: failure)
      }
      guard let proof = survey.proofs[path], let sharing = nodes(sharing: path, with: []), sharing.count > 1 else {
        return nil
      }
      let records = DataBindings(view).paths[path].filter { $0.hasUser(spec.name) }
      if records.contains(where: { $0.shared != nil }) { return nil }
      let used =
        spec.mode == .global ? proof.mounts.keys.filter { spec.allows($0, in: view) } : records.compactMap(\.nodeID)
      let local = used.filter { !sharing.contains($0) && proof.mounts[$0]?.isLocal == true }.sorted()
      guard let first = local.first else { return nil }
      let text =
        "nodes \(sharing.map(\.rawValue).sorted().abridgedList) share \(path), "
        + "but on \(local.map(\.rawValue).abridgedList) \(spec.name) writes to the local disk; "
        + "mount the file system there, or add a constraint"
      return ClusterVolume(id: "", path: path, on: first).finding(.dataMissing, text)
    }
  }

  /// Says what the loss of their node would do to the writers, where the owner has not chosen that.
  private func losses(of services: [ClusterService], in view: StoreView) -> [Finding] {
    guard view.volumes.contains(where: { $0.shared != nil }) else { return [] }
    let graph = DataGraph(view)
    return services.sorted(on: \.spec.name).compactMap { service -> Finding? in
      let uses = graph.users.filter { $0.service.id == service.id }.flatMap(\.localUses)
      guard let record = uses.first(where: { $0.writes && $0.record.shared != nil })?.record,
        !service.spec.declinesStandby(at: nil)
      else { return nil }
      let group = WriterGroup(of: record, graph: graph, in: view)
      guard !group.records.contains(where: { $0.standby != nil }) else { return nil }
      let text =
        "if its node is lost, \(service.spec.name) waits for it, since it may only be cut off and still write; "
        + SharedRecords.standbyAdvice(for: record, service)
      return Finding(.standby, ObjectName(.service, service.spec.name), text: text)
    }
  }
}
