package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// The operator's decision of which node has a service's path, where that is not evident. Pure.
package struct PathChoice: Error, CustomStringConvertible {
  package let path: String
  let service: String
  /// 0 for all slots.
  let slot: Int
  var candidates: Set<NodeID> = []

  package var description: String { "choose with 'warren volume adopt NODE:\(path) --service \(user)', and try again" }
  private var user: String { slot == 0 ? service : "\(service).\(slot)" }

  /// The one refusal for a path that several nodes have, or may have.
  func refusal(_ survey: DataSurvey) -> WarrenError {
    let places = candidates.sorted().prefix(20).map { node in
      let detail = survey.nodes[node].map { $0.usage[path]?.text ?? "size unknown" }
      return "node \(node) (\(detail ?? "does not answer"))"
    }
    return WarrenError(
      .failedPrecondition,
      "\(path) of \(user) may be on \(places.joined(separator: " or ")); nothing was changed", cause: self)
  }

  /// Moves the claim to this node. The service need not exist yet.
  package func choose(_ node: NodeID, _ survey: DataSurvey, in transaction: inout StoreTransaction)
    throws -> VolumeID
  {
    guard survey.state(of: path, on: node) ?? .missing != .missing else {
      throw WarrenError(
        .failedPrecondition,
        "node \(node) is not a worker that is up, or lacks \(path); to start empty there, create it")
    }
    let existing = transaction.view.service(named: service)
    for var other in PathRecords(transaction.view.volumes)[path] where other.nodeID != node {
      // A claim of all slots becomes that of the first when the service spreads.
      let slots: [Int?] = slot == 0 ? [nil] : slot == 1 ? [0, 1] : [slot]
      guard let old = other.nodeID, slots.contains(where: { other.hasUser(service, slot: $0) }) else { continue }
      let writers = transaction.view.tasks(using: [other]).filter { $0.spec.writtenPaths.contains(path) }
      guard other.kind == .absolutePath, !writers.contains(where: { $0.serviceID == existing?.id }) else {
        throw WarrenError(
          .failedPrecondition,
          "\(service) has \(other.placeText); nothing was changed; to give that up: warren volume release \(other.id)")
      }
      for number in slots { other.removeUser(service, slot: number) }
      try transaction.put(other)
      try PathClaims.unpin([service], from: old, in: &transaction)
    }
    let user = ClusterVolume.User(service: service, stack: existing?.spec.stack ?? "", slot: slot)
    var record = try PathClaims.claim(path, on: node, for: user, survey, in: &transaction)
    // A claim of all slots would no longer cover this one once the service spreads.
    if slot > 1 { record.addUser(user) }
    try transaction.put(record)
    return record.id
  }
}

extension PathChoice {
  /// - Parameter user: `SERVICE` or `SERVICE.SLOT`.
  package init(path: String, user: String) throws(WarrenError) {
    guard path.isCleanAbsolutePath, path.utf8.count <= 4096,
      let path = Mount(kind: .bind, source: path, target: path).dataPath,
      let parts = user.wholeMatch(of: /([A-Za-z0-9][A-Za-z0-9_.-]{0,200}?)(?:\.([0-9]{1,5}))?/)
    else {
      throw WarrenError(
        .invalidArgument, "a path is adopted with: warren volume adopt NODE:/PATH --service NAME[.REPLICA]")
    }
    self.init(path: path, service: String(parts.1), slot: parts.2.flatMap { Int($0) } ?? 0)
  }
}

extension NodeData.PathUsage {
  fileprivate var text: String {
    "\(isPartial ? "at least " : "")\(ByteCount.text(bytes)), modified \(modifiedAt.inWholeSeconds)"
  }
}
