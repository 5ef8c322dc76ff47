import ClusterModel
import ClusterStore
import ManagerCore

/// Transfers the data to the target for one attempt of a move: directly between the nodes if possible, and otherwise
/// through the leader.
struct MoveTransport {
  private let context: OperationContext
  private let id: OperationID
  private let plan: VolumeMovePlan
  private var direct: DirectCopy?

  init(_ plan: VolumeMovePlan, of id: OperationID, context: OperationContext) {
    self.plan = plan
    self.id = id
    self.context = context
  }

  private var nodes: [NodeID] { [plan.volumes.first?.nodeID, plan.target].compactMap(\.self) }

  /// Copies the bulk of the data while the services still run, if the nodes can copy directly.
  mutating func sendMost() async throws {
    guard let group = try await context.update({ try group(in: &$0) }) else { return }
    direct = DirectCopy(context: context, id: id, group: group, target: plan.target)
    try await sendDirectly { try await $0.sendMost() }
  }

  /// Where the copies of the locked volumes will be.
  func locations(of volumes: [ClusterVolume]) -> [DataLocation] {
    guard let direct, direct.group.move == nil else { return volumes.compactMap { $0.copyLocation(on: plan.target) } }
    return volumes.compactMap { $0.standbyLocation(on: plan.target, now: context.store.now()) }
  }

  /// Copies the remaining changes once the volumes are locked, and returns the ids of the volumes that had data.
  mutating func sendRest(of volumes: [ClusterVolume]) async throws -> Set<VolumeID> {
    let sent = volumes.filter { direct?.group.members[$0.id] == $0.dataID }
    guard sent.count == direct?.group.members.count ?? 0 else {
      throw WarrenError(.conflict, "the volumes were changed during their move")
    }
    try await sendDirectly { try await $0.sendRest() }
    var copied: Set<VolumeID> = []
    do {
      if let direct { copied = Set(try await direct.promote(sent, to: locations(of: sent)).map(\.old.id)) }
      for volume in volumes where !copied.contains(volume.id) {
        let hasData = try await context.nodes.copy(volume, to: plan.target) { [context, id] in
          context.activity.report($0, of: id)
        }
        if hasData { copied.insert(volume.id) }
      }
    } catch {
      throw explained(error)
    }
    return copied
  }

  /// The group for a direct copy: the standby group if its standby is the target node, or else a temporary group. Nil
  /// if the nodes cannot copy directly.
  private func group(in transaction: inout StoreTransaction) throws -> StandbyGroup? {
    let view = transaction.view
    let volumes = plan.volumes.filter(\.hasData)
    let areOnNetwork = nodes.compactMap(view.node).allSatisfy { !$0.blocks.isEmpty }
    guard areOnNetwork, let first = volumes.first, let source = first.nodeID,
      let key = try? context.sealer.newStandbyKey(in: view)
    else { return nil }
    var group = StandbyGroup(id: .random(), primary: source)
    group.members = Dictionary(uniqueKeysWithValues: volumes.map { ($0.id, $0.dataID) })
    if let own = view.standbyGroup(of: first.id), own.standbyNode == plan.target, own.members == group.members {
      return own
    }
    group.standbyNode = plan.target
    group.sealedKey = key
    group.move = id
    try transaction.put(group)
    return group
  }

  /// Runs a direct copy. After a failure the move falls back to copying through the leader, unless that would fail too.
  private mutating func sendDirectly(_ send: (DirectCopy) async throws -> Void) async throws {
    guard let copy = direct else { return }
    do {
      try await send(copy)
    } catch let error as WarrenError {
      try Task.checkCancellation()
      guard nodes.allSatisfy(context.nodes.isConnected), error.code != .resourceExhausted else {
        throw explained(error)
      }
      direct = nil
      let text = "the data passed through the leader, with its users stopped: \(error.message)"
      let finding = Finding(.updated, ObjectName(.volume, plan.volumes.first?.name ?? ""), text: text)
      try await context.update { transaction in
        try Operations.removeGroups(ofMove: id, in: &transaction)
        try transaction.advance(id) { if !$0.findings.contains(finding) { $0.findings.append(finding) } }
      }
    }
  }

  private func explained(_ error: any Error) -> any Error {
    // A lost session can surface as any error. Report it as `unavailable`, so that the move is retried.
    if let lost = nodes.first(where: { !context.nodes.isConnected($0) }) {
      return WarrenError(.unavailable, "the connection to node \(lost) was lost", cause: error)
    }
    guard var error = error as? WarrenError else { return error }
    let names = plan.volumes.map(\.name).abridgedList
    error.message = "volume \(names) was not moved to node \(plan.target); \(error.message)"
    return error
  }
}
