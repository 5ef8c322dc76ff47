import ClusterModel
import ClusterStore
import ManagerCore

/// The result of probing one path: its mount on each node, and the nodes on which it is the same directory.
struct PathProof: Sendable {
  typealias Group = [NodeID: NodeMount]

  /// The mount on each node whose file system has answered.
  var mounts: Group = [:]
  /// The sets of nodes that have the same directory. Each node with a network mount is in one, if only by itself.
  var groups: [Group] = []
  /// The nodes that could not create the token, and so could not be tested.
  var unwritable: Set<NodeID> = []

  /// Starts from an earlier proof, which still holds for the nodes whose mount is unchanged.
  init(mounts: Group, proven: [SharedStorage] = []) {
    self.mounts = mounts
    for shared in proven { add(Set(shared.mounts.filter { mounts[$0.key] == $0.value }.keys)) }
  }

  /// The nodes whose mount may be shared, but which are in no group yet.
  var untested: [NodeID] { mounts.filter { !$0.value.isLocal && group(of: $0.key) == nil }.keys.sorted() }

  /// Why no two nodes are known to share the path, although they have a network mount there.
  func failure(at path: String) -> String? {
    guard !unwritable.isEmpty, groups.allSatisfy({ $0.count == 1 }) else { return nil }
    return "whether the nodes share \(path) cannot be tested, because "
      + "\(unwritable.sorted().abridgedList) could not create a file there, as with root_squash or a read-only export; "
      + "let the directory's owner write there, and deploy again"
  }

  func group(of node: NodeID?) -> Group? { groups.first { group in node.flatMap { group[$0] } != nil } }

  /// Records that these nodes have the same directory. Of two local file systems, one must be a copy of the other, as
  /// Syncthing makes them, so neither counts.
  mutating func add(_ nodes: Set<NodeID>) {
    let joined = groups.filter { !nodes.isDisjoint(with: $0.keys) }
    var group = mounts.filter { node, _ in nodes.contains(node) || joined.contains { $0[node] != nil } }
    if group.values.count(where: \.isLocal) > 1 { group = group.filter { !$0.value.isLocal } }
    groups.removeAll(where: joined.contains)
    if group.values.contains(where: { !$0.isLocal }) { groups.append(group) }
  }

  /// The new value of a record's `shared`. A node that lacks its mount now keeps it, since the mount may only be late.
  func sharing(of record: ClusterVolume) -> SharedStorage? {
    let own = group(of: record.nodeID).flatMap { $0.count > 1 ? $0 : nil }
    guard var shared = record.shared else { return own.map(SharedStorage.init) }
    if let same = groups.first(where: { $0.contains { shared.mounts[$0.key] == $0.value } }) {
      if same.values.contains(where: \.isLocal) { shared.mounts = shared.mounts.filter { !$0.value.isLocal } }
      shared.mounts.merge(same) { $1 }
    } else if let own {
      // The owner has put another file system there on all nodes, as after a change of the server's address.
      shared.mounts = own
    }
    shared.unavailable = shared.unavailable.filter { shared.mounts[$0] != nil && shared.mounts[$0] != mounts[$0] }
    return shared
  }
}

extension VolumeCopier {
  private static let probeWait = Duration.seconds(4)
  /// Each round tests the mounts of one more node, which is one round for each different export at a path.
  private static let mostRounds = 6

  /// Asks the workers for the mounts of these paths. A worker that does not answer is left out.
  func inspectMounts(of paths: [String], in view: StoreView) async -> [NodeID: [String: NodeMount]] {
    let workers = view.nodes.filter { $0.isWorker && !$0.isOutdated }.map(\.id)
    guard workers.count > 1, !paths.isEmpty else { return [:] }
    return await ask(workers, MountQuery(.inspect, paths: paths))
  }

  /// Finds the nodes on which each path is the same directory: one of them writes a token, and the others look for it.
  /// A path that every node has on its own disk gets neither a token nor a proof.
  /// - Parameter isDue: whether to test a node's unknown mount of a path.
  func prove(
    _ inspected: [NodeID: [String: NodeMount]], in view: StoreView, isDue: (NodeID, String) -> Bool = { _, _ in true }
  ) async -> [String: PathProof] {
    var proofs: [String: PathProof] = [:]
    for path in Set(inspected.values.flatMap { $0.filter { !$0.value.isLocal }.keys }) {
      let proven = view.volumes.filter { $0.hostPath == path }.compactMap(\.shared)
      proofs[path] = PathProof(mounts: inspected.compactMapValues { $0[path] }, proven: proven)
    }
    for _ in 0..<Self.mostRounds {
      let open = proofs.flatMap { path, proof in
        proof.untested.filter { isDue($0, path) }.map { (node: $0, path: path) }
      }
      guard let writer = open.map(\.node).min() else { break }
      var query = MountQuery(
        .writeToken, paths: open.filter { $0.node == writer }.map(\.path), token: VolumeID.random().rawValue)
      let written = await ask([writer], query)[writer] ?? [:]
      query.step = .findToken
      let found = written.isEmpty ? [:] : await ask(inspected.keys.filter { $0 != writer }, query)
      query.step = .removeToken
      _ = await ask([writer], query)
      for path in query.paths {
        // A mount that has changed during the test proves nothing about the one that was inspected.
        let isProven = written[path] == inspected[writer]?[path]
        let others = found.filter { isProven && $0.value[path] != nil && $0.value[path] == inspected[$0.key]?[path] }
        if written[path] == nil { proofs[path]?.unwritable.insert(writer) }
        proofs[path]?.add(Set(others.keys).union([writer]))
      }
    }
    return proofs
  }

  private func ask(_ nodes: [NodeID], _ query: MountQuery) async -> [NodeID: [String: NodeMount]] {
    await withTaskGroup(of: (NodeID, [String: NodeMount]?).self) { group in
      for node in nodes {
        group.addTask {
          (node, try? await withDeadline(Self.probeWait) { try await operations(on: node, for: "").probeMounts(query) })
        }
      }
      return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
    }
  }
}
