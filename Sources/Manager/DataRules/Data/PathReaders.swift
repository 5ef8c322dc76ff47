import ClusterModel
import ClusterStore
import Orchestration

/// Restricts a service that mounts a host path read-only to the nodes that have files at that path. Pure.
///
/// Such a service owns no data, so it has no entry in `DataBindings`. Instead, it is listed as a user in the record of
/// each directory that it may read.
struct PathReaders {
  let plan: DataPlan

  func follow(_ service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    let spec = service.spec
    let written = Set(spec.task.writtenPaths)
    let records = DataBindings(transaction.view).paths
    let read = Set(spec.task.container.mounts.compactMap(\.dataPath)).subtracting(written).filter {
      records.spreadRecord(of: $0, for: spec.name) == nil
    }
    if read.isEmpty { return [] }
    var possible = homes(of: service, in: transaction.view)
    var findings: [Finding] = []
    for path in read.sorted() {
      let sources = sources(of: path, for: spec, in: transaction.view)
      let nodes = sources.filter { possible?.contains($0) ?? true && !plan.abandoned.contains($0) }
      // Do not tie a slot to the path's node if its other data is elsewhere, because the slot would never start.
      let isFollowed = possible.map { $0.count <= 1 || Set(nodes) == $0 } ?? true
      let readable = isFollowed ? nodes : []
      for var record in PathRecords(transaction.view.volumes)[path] where !readable.contains(record.nodeID ?? "") {
        guard record.hasUser(spec.name) else { continue }
        record.removeUser(spec.name)
        try transaction.put(record)
      }
      for node in readable {
        try transaction.put(plan.survey.using(transaction.view.pathRecord(path, on: node), by: .init(spec)))
      }
      if !readable.isEmpty { possible = Set(readable) }
      // A shared path has the same files on the nodes that the service is tied to.
      let origin = sources.first ?? writes(around: path, in: transaction.view).first?.node
      let same = SharedPaths(plan: plan).nodes(sharing: path, withNode: origin, in: transaction.view)
      if readable.isEmpty, possible?.isSubset(of: same) != false,
        same.contains(where: { spec.allows($0, in: transaction.view) }),
        try SharedPaths(plan: plan).spread(reader: service, of: path, in: &transaction)
      {
        continue
      }
      findings += excludedWriter(of: path, for: spec, in: transaction.view)
      guard let source = sources.first else { continue }
      let running = transaction.view.tasks(ofService: service.id).filter {
        $0.isMeantToRun && $0.revision == service.revision && $0.isPlaced
      }
      let advice: String
      if readable.isEmpty {
        advice = "its other data keeps it elsewhere; bring them together with 'warren volume move'"
      } else if !same.union(readable).isSuperset(of: running.compactMap(\.nodeID)) {
        advice = "it runs elsewhere; to move it: warren service update \(spec.name) --force"
      } else {
        continue
      }
      let text = "\(spec.name) reads \(path), which is on node \(source), but \(advice)"
      findings.append(ClusterVolume(id: "", path: path, on: source).finding(.dataMissing, text))
    }
    return findings
  }

  /// Warns if the constraints of `spec` exclude every node on which its Compose project writes to `path`.
  private func excludedWriter(of path: String, for spec: ServiceSpec, in view: StoreView) -> [Finding] {
    let own = writes(around: path, in: view).filter { $0.project == spec.project }
    let nodes = (own.contains { $0.path == path } ? own.filter { $0.path == path } : own).map(\.node)
    guard spec.project != nil, let node = nodes.first, !nodes.contains(where: { spec.allows($0, in: view) }) else {
      return []
    }
    let same = SharedPaths(plan: plan).nodes(sharing: path, withNode: node, in: view)
    if same.contains(where: { spec.allows($0, in: view) }) { return [] }
    let text = "\(spec.name) reads \(path), which is on node \(node), but its constraints exclude that node"
    return [ClusterVolume(id: "", path: path, on: node).finding(.dataMissing, text)]
  }

  private func writes(around path: String, in view: StoreView) -> [(project: String?, path: String, node: NodeID)] {
    PathRecords(view.volumes).overlapping(path).flatMap { record in
      record.lastUsers.compactMap { view.service(named: $0.service) }
        .filter {
          !$0.deleting && $0.spec.task.writtenPaths.contains(record.path) && !record.isSpread(for: $0.spec.name)
        }
        .map { ($0.spec.project, record.path, record.nodeID ?? "") }
    }
  }

  /// The nodes that hold the service's volumes and writable bind mounts, or nil if the service may run anywhere.
  private func homes(of service: ClusterService, in view: StoreView) -> Set<NodeID>? {
    var writer = view.service(service.id) ?? service
    writer.spec.task.container.mounts.removeAll { $0.kind == .bind && $0.readOnly }
    let resolver = MountResolver(view)
    let nodes = (1...max(writer.spec.mode.replicas ?? 1, 1)).compactMap { resolver.home(of: writer, slot: $0).node }
    return nodes.isEmpty ? nil : Set(nodes)
  }

  /// The nodes on which the service should read the path: the writers' nodes, or else the nodes that have files at the
  /// path. Empty if every node has files there.
  private func sources(of path: String, for spec: ServiceSpec, in view: StoreView) -> [NodeID] {
    let isUsable = { (node: NodeID) in spec.allows(node, in: view) && !plan.abandoned.contains(node) }
    let allowed = writes(around: path, in: view).filter { spec.allows($0.node, in: view) }
    let ofProject = allowed.filter { $0.project == spec.project && spec.project != nil }
    let ranked = [ofProject.filter { $0.path == path }, ofProject, allowed.filter { path.isWithin($0.path) }]
    if let nearest = ranked.first(where: { !$0.isEmpty }) { return Set(nearest.map(\.node)).sorted() }
    let own = PathRecords(view.volumes)[path].filter { $0.hasData && $0.hasUser(spec.name) }.compactMap(\.nodeID)
      .filter(isUsable)
    let filled = plan.survey.nodes(where: path, is: .hasContent).filter(isUsable)
    // If some node has files at the path, drop previously used nodes that were removed or no longer have the files.
    let kept = own.filter { filled.isEmpty || view.node($0) != nil && plan.survey.state(of: path, on: $0) == nil }
    let lacking = (plan.survey.nodes(where: path, is: .missing) + plan.survey.nodes(where: path, is: .empty))
    if own.isEmpty, !lacking.contains(where: isUsable) { return [] }
    return Set(kept + filled).sorted()
  }
}
