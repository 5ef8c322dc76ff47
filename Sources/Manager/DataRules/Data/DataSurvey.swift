package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// What the nodes report about their disks. The store alone cannot tell whether data exists: a path has no record
/// before its first deploy, and after a restore the store is older than the disks.
package struct DataSurvey: Sendable {
  /// A volume directory or a bind-mounted path that a node has reported, together with that node's id.
  struct Found: Equatable {
    let node: NodeID
    let copy: VolumeCopy

    var usedAt: Timestamp { copy.usedAt ?? .epoch }

    /// A new record for the directory.
    var record: ClusterVolume {
      var record = ClusterVolume(id: .random(), name: copy.name)
      record.nodeID = node
      record.dataID = copy.dataID
      record.path = copy.path
      record.owner = copy.owner
      record.hasData = true
      return record
    }
  }

  /// The reports of the nodes that answered.
  var nodes: [NodeID: NodeData] = [:]
  package internal(set) var silent: Set<NodeID> = []
  /// Only for the paths that some node has on a network mount.
  var proofs: [String: PathProof] = [:]

  /// Creates an empty survey. With an empty survey, `DataPlan` skips every decision that depends on disk contents.
  package init() {}

  /// The reports about Docker, from the nodes that were asked for one.
  package var docker: [NodeID: NodeData.Docker] { nodes.compactMapValues(\.docker) }

  /// The state of the path on the node, or nil if the node did not report it.
  package func state(of path: String, on node: NodeID?) -> NodeData.PathState? {
    node.flatMap { nodes[$0]?.paths[path] }
  }

  func nodes(where path: String, is state: NodeData.PathState) -> [NodeID] {
    nodes.filter { $0.value.paths[path] == state }.keys.sorted()
  }

  /// Returns the record with `user` added. Also sets `hasData` if the node reported files at the path.
  func using(_ path: ClusterVolume, by user: ClusterVolume.User) -> ClusterVolume {
    var record = path
    if state(of: record.path, on: record.nodeID) == .hasContent { record.hasData = true }
    if user.slot == 0 || !record.hasUser(user.service, slot: 0) { record.addUser(user) }
    return record
  }

  /// The node's report about the volume's directory or host path. The directory may be in the trash.
  func copy(of volume: ClusterVolume) -> VolumeCopy? {
    volume.nodeID.flatMap { nodes[$0] }?.copies.first { $0.dataID == volume.dataID }
  }

  /// Whether the volume's node has answered, and the directory is missing there or in the trash.
  func lacks(_ volume: ClusterVolume) -> Bool {
    guard let node = volume.nodeID, nodes[node] != nil else { return false }
    return copy(of: volume).map { $0.deletedAt != nil } ?? true
  }

  /// The matching directories outside the trash, most recently used first.
  func copies(where isWanted: (VolumeCopy) -> Bool) -> [Found] {
    let found = nodes.flatMap { node, data in
      data.copies.filter { $0.deletedAt == nil && isWanted($0) }.map { Found(node: node, copy: $0) }
    }
    return found.sorted { ($1.usedAt, $0.node, $0.copy.dataID) < ($0.usedAt, $1.node, $1.copy.dataID) }
  }

  /// The matching directories that the store does not know, except those that the user deleted or released.
  func strays(in view: StoreView, where isWanted: (VolumeCopy) -> Bool) -> [Found] {
    copies(where: isWanted).filter { found in
      let discardedAt = view.cluster?.discardedVolumes[found.copy.name.lowercased()]
      let isDiscarded = discardedAt.map { found.usedAt <= $0 } ?? false
      return !isDiscarded && !view.knows(data: found.copy.dataID, on: found.node)
    }
  }

  /// - Throws: `alreadyExists` when the volume has data, even if only a node knows of that data.
  package func requireNoData(of volume: ClusterVolume, in view: StoreView) throws(WarrenError) {
    if volume.hasData || !lacks(volume) && copy(of: volume)?.isEmpty == false {
      throw WarrenError(
        .alreadyExists, "volume \(volume.name) has data already; nothing was imported; use --replace, or another name")
    }
    try view.requireSettled(volume)
    let strays = strays(in: view) { $0.path.isEmpty && !$0.isEmpty && $0.name.lowercased() == volume.name.lowercased() }
    guard let stray = strays.first else { return }
    throw WarrenError(
      .alreadyExists,
      "node \(stray.node) has data of volume \(volume.name) that the cluster does not know; nothing was imported; "
        + "use that with 'warren volume adopt \(stray.copy.dataID)', or import with --replace")
  }
}

extension VolumeCopier {
  /// How long to wait for a disconnected worker: long enough for the worker to find a new leader.
  package static let reconnectWait = Duration.seconds(3)
  private static let answerWait = Duration.seconds(5)

  /// Asks every worker which directories it has, and about the state of the paths.
  /// - Parameters:
  ///   - dockerVolumes: the volumes to look for in Docker's directories; nil to leave Docker out.
  ///   - wait: how long to wait for a worker that has no session, but is not known to be down.
  package func survey(
    paths: some Sequence<String>, dockerVolumes: [String]? = nil, in view: StoreView, wait: Duration = reconnectWait,
    clock: any Clock<Duration> = .continuous
  ) async -> DataSurvey {
    let paths = Set(paths).sorted()
    var survey = await withTaskGroup(of: (NodeID, NodeData?).self) { group in
      for node in view.dataNodes {
        group.addTask {
          let data = try? await ask(node, paths, dockerVolumes, wait: node.state == .ready ? wait : .zero, clock)
          return (node.id, data)
        }
      }
      var survey = DataSurvey()
      for await (node, data) in group {
        survey.nodes[node] = data
        if data == nil { survey.silent.insert(node) }
      }
      return survey
    }
    // After the survey, which would take a token for data.
    survey.proofs = await prove(await inspectMounts(of: paths, in: view), in: view)
    return survey
  }

  private func ask(
    _ node: ClusterNode, _ paths: [String], _ dockerVolumes: [String]?, wait: Duration, _ clock: any Clock<Duration>
  ) async throws -> NodeData {
    for _ in 0..<Int(wait / OperationContext.pollInterval) where !isConnected(node.id) {
      try await clock.sleep(for: OperationContext.pollInterval)
    }
    let operations = try operations(on: node.id, for: "")
    return try await withDeadline(Self.answerWait) {
      try await operations.surveyData(paths: paths, dockerVolumes: dockerVolumes)
    }
  }
}

extension DataSurvey {
  /// The paths to ask the nodes about before planning these services; nil if the plan needs no survey.
  package static func pathsToSurvey(for specs: [ServiceSpec], in view: StoreView) -> Set<String>? {
    let mounts = specs.flatMap(\.task.container.mounts)
    var paths = Set(mounts.compactMap(\.dataPath))
    if paths.isEmpty, !mounts.contains(where: { $0.kind == .volume }) { return nil }
    let names = Set(specs.map { $0.name.lowercased() })
    let stacks = Set(specs.compactMap(\.stack))
    let sources = Set(mounts.map { $0.source.lowercased() })
    for volume in view.volumes {
      guard let path = volume.hostPath else { continue }
      let isUsed = volume.lastUsers.contains { names.contains($0.service.lowercased()) || stacks.contains($0.stack) }
      if isUsed || sources.contains(volume.name.lowercased()) { paths.insert(path) }
    }
    return paths
  }

  /// The paths to ask about before a rollback, covering all of the service's revisions.
  package static func pathsToSurvey(forRollbackOf service: ClusterService, in view: StoreView) -> Set<String>? {
    pathsToSurvey(
      for: service.revisions.map { revision in
        var spec = service.spec
        spec.task = revision.task
        return spec
      }, in: view)
  }
}
