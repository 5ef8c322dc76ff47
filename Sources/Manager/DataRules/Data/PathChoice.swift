package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// Lets the operator choose which node's directory a bind mount uses, when Warren cannot tell which is right. Pure.
package struct PathChoice: Error, CustomStringConvertible {
  package let path: String
  let service: String
  /// The slot's number, or 0 for all slots.
  let slot: Int
  var candidates: Set<NodeID> = []

  package var description: String { "choose with 'warren volume adopt NODE:\(path) --service \(user)', and try again" }
  private var user: String { slot == 0 ? service : "\(service).\(slot)" }

  /// The error that asks the operator to choose, because several nodes have or may have the path.
  func refusal(_ survey: DataSurvey) -> WarrenError {
    // Choosing a node would tie the service to it, although the nodes may share the directory.
    let untested = survey.proofs[path]?.failure(at: path).map { "; \($0)" } ?? ""
    let places = candidates.sorted().prefix(20).map { node in
      let detail = survey.nodes[node].map { $0.usage[path]?.text ?? "size unknown" }
      return "node \(node) (\(detail ?? "does not answer"))"
    }
    return WarrenError(
      .failedPrecondition,
      "\(path) of \(user) may be on \(places.joined(separator: " or ")); nothing was changed\(untested)", cause: self)
  }

  /// Binds the slot's path to the directory on `node`. The service need not exist yet.
  package func choose(_ node: NodeID, _ survey: DataSurvey, now: Timestamp, in transaction: inout StoreTransaction)
    throws -> VolumeID
  {
    guard survey.state(of: path, on: node) ?? .missing != .missing else {
      throw WarrenError(
        .failedPrecondition,
        "node \(node) is not a worker that is up, or lacks \(path); to start empty there, create it")
    }
    let view = transaction.view
    let existing = view.service(named: service)
    let bindings = DataBindings(view)
    var keys = [DataKey.path(path, ofService: service, slot: max(slot, 1))]
    if slot == 0 { keys += bindings.paths[path].flatMap(\.allKeys).filter { $0.slot > 1 && $0.scope == keys[0].scope } }
    for chosen in existing?.slots ?? [] where slot == 0 || chosen.number == slot {
      guard let other = bindings.entry(of: path, for: chosen)?.record, other.nodeID != node else { continue }
      let writers = view.tasks(using: [other]).filter { $0.spec.writtenPaths.contains(path) }
      if other.kind == .absolutePath, !writers.contains(where: { $0.serviceID == existing?.id }) { continue }
      throw WarrenError(
        .failedPrecondition,
        "\(service) has \(other.placeText); nothing was changed; to give that up: warren volume release \(other.id)")
    }
    let user = ClusterVolume.User(service: service, stack: existing?.spec.stack ?? "", slot: slot)
    let record = survey.using(view.pathRecord(path, on: node), by: user)
    try Rebinding(because: .choice, now: now).rebind(keys, to: record, in: &transaction)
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
  /// The size and the time, by which an operator chooses among directories.
  package var text: String {
    "\(isPartial ? "at least " : "")\(ByteCount.text(bytes)), modified \(modifiedAt.inWholeSeconds)"
  }
}
