package import ClusterModel
package import ClusterStore
import Orchestration

/// Resolves a Compose file's relative paths to the same data, whichever checkout or machine deploys the file. Pure.
///
/// If the client runs on a node, a new path is bind-mounted from the client's own directory. Otherwise the path becomes
/// a volume (a copy), to which the client sends its files.
package struct RelativePaths {
  private typealias Use = RelativePathLookup.Use

  package static let constraint = Placement.nodeConstraint
  /// Marks a volume that is the copy of a single file. A later checkout may lack the file, and so could not tell.
  package static let fileLabel = "io.warren.path.file"
  /// Marks the copy of a directory whose subdirectories already had their own volumes, which are mounted inside it.
  static let nestsLabel = "io.warren.path.nests"
  /// Marks a volume that replaced a host directory in a failover. The client does not sync local changes to it.
  static let promotedLabel = ClusterVolume.promotedLabel

  let plan: DataPlan
  package private(set) var resolved: [ResolvedPath] = []
  package private(set) var findings: [Finding] = []
  private var uses: [Use] = []
  /// The services, with the relative mounts that have been resolved so far.
  private var specs: [ServiceSpec] = []
  private var lookup: RelativePathLookup { RelativePathLookup(uses: uses, localNode: plan.localNode) }

  package init(plan: DataPlan) { self.plan = plan }

  /// Rewrites the services' relative mounts to refer to their records.
  /// - Parameter mounts: the relative mounts of each spec, in the order of `specs`.
  package mutating func resolve(
    _ specs: inout [ServiceSpec], mounts: [[RelativeMount]], in transaction: inout StoreTransaction
  )
    throws
  {
    uses = specs.enumerated().flatMap { index, spec in
      mounts[index].compactMap { mount in
        spec.task.container.mount(at: mount.target).map {
          Use(service: index, spec: spec, mount: mount, source: $0.source.normalisedPath)
        }
      }
    }
    // Sort parent directories first, so that the paths inside them share the parent's record.
    uses = uses.enumerated().sorted { ($0.1.source.count, $0.0) < ($1.1.source.count, $1.0) }.map(\.1)
    // Resolve existing paths first, because a new path must go on the node that has the service's other data.
    let view = transaction.view
    let known = uses.filter { lookup.find(for: $0, in: view) != nil }
    let unknown = uses.filter { lookup.find(for: $0, in: view) == nil }
    let found = unknown.reversed().filter { stray(of: $0, in: view) != nil }
    var directory = ProjectDirectory()
    for use in known + found + unknown.filter({ stray(of: $0, in: view) == nil }) {
      if let (record, subpath) = lookup.borrowedRecord(for: use, in: transaction.view) {
        // The path stays out of `resolved`, because the client must send no files into another project's data.
        rewrite(use, as: record, subpath: subpath, in: &specs[use.service])
        if record.nodeID != plan.localNode || !record.isPath {
          let text = "\(use.text) is taken by its name for \(record.placeText); for the local files: --use-local"
          findings.append(record.finding(.dataShared, "\(text) \(use.origin.path)"))
        }
        continue
      }
      self.specs = specs
      let spec = specs[use.service]
      if use.mount.usesLocal { try separateFromOuterPath(use, in: &transaction) }
      let (record, subpath) = try record(for: use, of: spec, in: &transaction)
      if record.isPath, let node = record.nodeID, !use.spec.allows(node, in: transaction.view) {
        throw WarrenError(
          .failedPrecondition,
          "\(use.text) is \(record.placeText), which its constraints exclude; nothing was changed; "
            + "change them, or deploy from an allowed node with --use-local \(use.origin.path)")
      }
      directory.examine(use, in: record, at: subpath, specs: specs, plan, transaction.base)
      resolved += rewrite(use, as: record, subpath: subpath, in: &specs[use.service])
      for (other, _) in lookup.foreignRecords(of: use, in: transaction.view) where !other.overlaps(record) {
        let advice = other.isPath ? "mount it by its absolute path" : "mount that as an external volume"
        let text = "\(use.text) does not show the data of \(other.origin?.project ?? ""), which is \(other.placeText)"
        findings.append(other.finding(.dataLeftBehind, "\(text); \(advice)"))
      }
      if record.labels[Self.nestsLabel] != nil { nest(in: use, of: &specs[use.service], transaction.view) }
    }
    try directory.requireEvidentData()
    findings += uses.flatMap { [lookup] in lookup.separatePaths(inside: $0, in: transaction.view) }
  }

  /// `--use-local` replaces a whole record. If the Compose file now mounts `./data/db` instead of `./data`, this first
  /// gives `./data/db` its own record, so that the rest of `./data` is not replaced.
  private func separateFromOuterPath(_ use: Use, in transaction: inout StoreTransaction) throws {
    guard let (outer, subpath) = lookup.find(for: use, in: transaction.view), outer.isPath, !subpath.isEmpty,
      let node = outer.nodeID, !uses.contains(where: { $0.origin == outer.origin })
    else { return }
    var inner = transaction.view.pathRecord("\(outer.path)/\(subpath)", on: node)
    guard inner.ownKey == nil, node != plan.localNode || inner.path != use.source else { return }
    inner.name = use.origin.name
    inner.origin = use.origin
    inner.hasData = inner.hasData || outer.hasData
    try transaction.put(inner)
  }

  private mutating func record(
    for use: Use, of spec: ServiceSpec, in transaction: inout StoreTransaction
  ) throws -> (record: ClusterVolume, subpath: String) {
    guard case (var record, let subpath)? = lookup.find(for: use, in: transaction.view) else {
      return (try create(for: use, of: spec, in: &transaction), "")
    }
    if isReplaced(record, subpath: subpath, by: use, in: transaction.view) {
      if record.isPath, record.hasData, !use.mount.usesLocal {
        let start = use.mount.hasContent ? "is now" : "starts empty in"
        let advice = "if its disk is not mounted, mount it and deploy from there with --use-local \(use.origin.path)"
        let text = "\(record.placeText) had data and is missing; \(use.text) \(start) \(use.source); \(advice)"
        findings.append(record.finding(.dataMissing, text))
        // Clear `hasData`, so that the directory is not also reported as left behind.
        record.hasData = false
      }
      // Set the origin, which records from 0.2.0 lack.
      record.origin = use.origin
      try transaction.put(record)
      // Search by origin, not by name: the directory's record held the usual name, so the volume may have another.
      let copy = transaction.view.volumes.first { $0.origin == use.origin && !$0.isPath && $0.hasData }
      if let copy { return (try bind(use, to: copy, in: &transaction), "") }
      return (try create(for: use, of: spec, in: &transaction, isFresh: record.isPath || use.mount.usesLocal), "")
    }
    if subpath.isEmpty, record.origin != use.origin {
      record.origin = use.origin
      if record.isPath, transaction.view.volume(named: use.origin.name) == nil { record.name = use.origin.name }
    }
    if !record.isPath, subpath.isEmpty {
      record.labels[Self.fileLabel] = holdsFile(record, for: use, in: transaction.view) ? "true" : nil
    }
    try transaction.put(record)
    guard record.isPath else { return (record, subpath) }
    findings += try ReturningMachines(survey: plan.survey, now: plan.now).follow(path: record.id, in: &transaction)
    return (transaction.view.volume(record.id) ?? record, subpath)
  }

  /// Whether the volume is mounted as a single file. This changes only if the volume is empty, or with `--use-local`.
  private mutating func holdsFile(_ record: ClusterVolume, for use: Use, in view: StoreView) -> Bool {
    let deployed = view.service(named: use.spec.name)?.spec.task.container.mount(at: use.mount.target)
    // 0.2.0 did not set `fileLabel`, so infer the answer from the deployed mount.
    let isMountedAsFile = deployed?.source == record.name && deployed?.subpath == use.fileName
    let isFile = record.holdsOneFile || isMountedAsFile && record.name == use.origin.name
    guard use.mount.hasContent, use.mount.isFile != isFile else { return isFile }
    if use.mount.usesLocal || !record.hasData || plan.survey.copy(of: record)?.isEmpty == true { return !isFile }
    let forms = isFile ? "a directory here, but a file" : "a file here, but a directory"
    let advice = "to use this one, deploy with --use-local \(use.origin.path)"
    findings.append(record.finding(.dataLeftBehind, "\(use.text) is \(forms) in volume \(record.name); \(advice)"))
    return isFile
  }

  /// Adds mounts for the inner paths that have volumes of their own, so that the service sees their data.
  private mutating func nest(in use: Use, of spec: inout ServiceSpec, _ view: StoreView) {
    let isReadOnly = spec.task.container.mount(at: use.mount.target)?.readOnly == true
    for (record, below) in lookup.copies(inside: use, in: view) {
      let target = "\(use.mount.target)/\(below)"
      guard spec.task.container.mount(at: target) == nil else { continue }
      guard record.labels[Self.fileLabel] == nil else {
        let advice = "mount \(record.origin?.path ?? below) at \(target) too"
        let text = "\(use.text) does not show the cluster's \(below), which is in volume \(record.name); \(advice)"
        findings.append(record.finding(.dataLeftBehind, text))
        continue
      }
      var mount = Mount(kind: .volume, source: record.name, target: target, readOnly: isReadOnly)
      mount.noCopy = true
      spec.task.container.mounts.append(mount)
    }
  }

  private func isReplaced(_ record: ClusterVolume, subpath: String, by use: Use, in view: StoreView) -> Bool {
    guard subpath.isEmpty else { return false }
    guard record.isPath else {
      let isUnused = !record.hasData && record.bindings == 0 && plan.survey.copy(of: record) == nil
      guard isUnused else { return false }
      let hasAlternative = plan.localNode != nil || stray(of: use, in: view) != nil
      let isFromThisDeploy = view.volume(record.id)?.meta.version == 0
      return hasAlternative && !isFromThisDeploy && view.volumeUsers()[record.id] == nil
    }
    let isLocal = record.nodeID == plan.localNode
    if isLocal, record.path == use.source { return false }
    // If the recorded directory is missing on this machine, the checkout was moved or was replaced by the current one.
    let isMoved = isLocal && plan.survey.state(of: record.path, on: record.nodeID) == .missing
    // The directory may also be missing because a service outside this deploy has yet to create it.
    let isAwaited = !record.hasData && !Set(record.lastUsers.map(\.service)).isSubset(of: uses.map(\.spec.name))
    let isGoneForGood = isMoved && !isAwaited && record.hold == nil
    return use.mount.usesLocal || isGoneForGood
  }

  private mutating func bind(_ use: Use, to record: ClusterVolume, in transaction: inout StoreTransaction) throws
    -> ClusterVolume
  {
    let rebinding = Rebinding(because: use.mount.usesLocal ? .deploy : .placement, now: plan.now)
    let unrecorded = lookup.unrecordedSource(of: use, in: transaction.view)
    findings += try rebinding.rebind([.path(use.origin)], to: record, in: &transaction)
    if let unrecorded {
      try RelativeTemplates(from: unrecorded, to: record, in: transaction.view)?.rewrite(in: &transaction)
    }
    return transaction.view.volume(record.id) ?? record
  }

  /// - Parameter isFresh: if true, ignores data that the nodes already have, and the records of subdirectories.
  private mutating func create(
    for use: Use, of spec: ServiceSpec, in transaction: inout StoreTransaction, isFresh: Bool = false
  ) throws -> ClusterVolume {
    let view = transaction.view
    var record = ClusterVolume(id: .random(), name: use.origin.name)
    let stray = isFresh ? nil : stray(of: use, in: view)
    if let stray, use.mount.usesLocal, !stray.copy.path.isEmpty,
      stray.node != plan.localNode || stray.copy.path != use.source
    {
      findings.append(stray.record.leftBehind)
      return try create(for: use, of: spec, in: &transaction, isFresh: true)
    }
    let inner = lookup.copies(inside: use, in: view)
    if let stray, !stray.copy.path.isEmpty {
      record = directory(stray.copy.path, on: stray.node, in: view)
      record.hasData = true
      findings.append(
        record.finding(.dataFound, "node \(stray.node) has had \(use.text) in \(record.path); it is used"))
    } else if !isFresh, stray == nil, let (path, node) = lookup.parentOfRecord(use, in: view) {
      record = directory(path, on: node, in: view)
    } else if stray == nil, inner.isEmpty, let node = plan.localNode, canUse(use, on: node, in: view) {
      record = directory(use.source, on: node, in: view)
      record.hasData = record.hasData || use.mount.hasContent
    } else {
      record.labels[ServiceSpec.stackLabel] = spec.stack
      if use.mount.isFile { record.labels[Self.fileLabel] = "true" }
      if !inner.isEmpty { record.labels[Self.nestsLabel] = "true" }
      // Choose the node to which the client sends the initial files: the node that has the volumes of nested paths, or
      // else the services' other data.
      let homes = homes(ofUsersOf: use, in: view).filter {
        use.mount.hasContent && view.node($0) != nil && spec.allows($0, in: view)
      }
      record.nodeID = (inner.compactMap(\.record.nodeID) + homes).first
      if let stray {
        record.nodeID = stray.node
        record.dataID = stray.copy.dataID
        record.labels[Self.promotedLabel] = stray.copy.labels[Self.promotedLabel]
        record.hasData = true
        findings.append(record.finding(.dataFound, "node \(stray.node) has the data of \(use.text); it is used"))
      }
    }
    record.name = use.origin.name
    record.origin = use.origin
    try record.validate()
    let created = ObjectName(.volume, record.name)
    if !record.isPath, stray == nil { findings.append(Finding(.created, created)) }
    return try bind(use, to: record, in: &transaction)
  }

  /// The path's data, if a node has it but the store has no record of it.
  private func stray(of use: Use, in view: StoreView) -> DataSurvey.Found? {
    plan.survey.strays(in: view) { $0.name == use.origin.name }.first
  }

  /// The record that the directory already has as an absolute path, or a new one.
  private func directory(_ path: String, on node: NodeID, in view: StoreView) -> ClusterVolume {
    PathRecords(view.volumes)[path].first { $0.nodeID == node && $0.name == path }
      ?? ClusterVolume(id: .random(), path: path, on: node)
  }

  /// The nodes to which the services that mount `use`, or an overlapping path, are tied by their other data.
  private func homes(ofUsersOf use: Use, in view: StoreView) -> [NodeID] {
    let resolver = MountResolver(view)
    let users = uses.filter { $0.source.overlaps(path: use.source) }.map(\.service).distinct(by: \.self)
    return users.flatMap { index in
      var service = view.service(named: specs[index].name) ?? ClusterService(id: "", spec: specs[index])
      service.spec = specs[index]
      let relative = Set(uses.filter { $0.service == index }.map(\.mount.target))
      for (position, mount) in service.spec.task.container.mounts.enumerated() {
        guard let path = mount.dataPath, relative.contains(mount.target) || mount.readOnly,
          resolver.bindings.paths.relativeRoot(of: path, in: specs[index].task) == nil
        else { continue }
        // This mount has no node yet. Substitute a tmpfs, which still hides any anonymous volume at the same target.
        service.spec.task.container.mounts[position] = Mount(kind: .tmpfs, target: mount.target)
      }
      return (1...max(service.spec.mode.replicas ?? 1, 1)).compactMap { resolver.home(of: service, slot: $0).node }
    }
  }

  /// Whether the path can use the checkout's own directory on this node, instead of a copy.
  private func canUse(_ use: Use, on node: NodeID, in view: StoreView) -> Bool {
    let spec = specs[use.service]
    let relative = Set(uses.filter { $0.spec.name == spec.name }.map(\.mount.target))
    let absolute = spec.task.container.mounts.filter { !relative.contains($0.target) }.compactMap(\.dataPath)
    let records = PathRecords(view.volumes)
    let hasItsPaths = absolute.allSatisfy { path in
      let own = records.overlapping(path).filter { record in
        record.hasUser(spec.name) || record.lastUsers.contains { $0.stack == spec.stack }
      }
      return own.isEmpty || own.contains { $0.nodeID == node }
    }
    return spec.allows(node, in: view) && hasItsPaths && homes(ofUsersOf: use, in: view).allSatisfy { $0 == node }
  }

  @discardableResult
  private mutating func rewrite(_ use: Use, as record: ClusterVolume, subpath: String, in spec: inout ServiceSpec)
    -> [ResolvedPath]
  {
    guard let index = spec.task.container.mounts.firstIndex(where: { $0.target == use.mount.target }) else { return [] }
    let mount = spec.task.container.mounts[index].mounting(subpath, of: record)
    var unusedPath: String?
    if let node = record.nodeID, record.isPath {
      if !spec.task.placement.names(node) { spec.task.placement.constraints.append(record.nodeConstraint) }
      let place = "\(use.text) is \(mount.source) on node \(node), so the service runs there"
      if use.mount.hasContent, record.origin?.project == use.origin.project,
        node != plan.localNode || mount.source != use.source
      {
        unusedPath = record.origin?.path
        let advice = "the files in \(use.source) are not used; to use them instead, deploy with --use-local"
        findings.append(record.finding(.dataLeftBehind, "\(place); \(advice) \(record.origin?.path ?? "PATH")"))
      } else {
        let state = record.hasData ? "its data is kept" : "it is new"
        findings.append(record.finding(record.hasData ? .dataKept : .dataNew, "\(place); \(state)"))
      }
    } else {
      findings += findings(aboutCopy: record, of: use)
    }
    spec.task.container.mounts[index] = mount
    return [
      ResolvedPath(
        service: spec.name, target: mount.target, record: record.id, subpath: record.isPath ? subpath : mount.subpath,
        unusedPath: unusedPath)
    ]
  }

  private func findings(aboutCopy record: ClusterVolume, of use: Use) -> [Finding] {
    var text = "\(use.text) is the \(record.placeText), "
    text += record.hasData ? "with its data" : use.mount.hasContent ? "which starts with a copy of it" : "which is new"
    var findings = [record.finding(record.hasData ? .dataKept : .dataNew, text)]
    if record.labels[Self.promotedLabel] != nil, use.mount.hasContent, !use.mount.usesLocal {
      let unused = "\(use.text) has failed over, so the files in \(use.source) are not used, and may be outdated"
      findings.append(record.finding(.dataKept, unused))
    }
    let isInTrash = plan.survey.nodes.values.flatMap(\.copies).contains {
      $0.name == record.name && $0.deletedAt != nil
    }
    if isInTrash, !record.hasData {
      let advice = "to use that: warren volume undelete \(record.name) --replace"
      findings.append(record.finding(.dataLeftBehind, "earlier data of \(use.text) is in the trash; \(advice)"))
    }
    if use.spec.mode == .global, use.mount.hasContent {
      let text = "\(use.text) is sent to one node only, and on the others the global service gets an empty directory"
      findings.append(record.finding(.dataMissing, "\(text); mount a small one :ro, which every node gets"))
    }
    return findings
  }
}
