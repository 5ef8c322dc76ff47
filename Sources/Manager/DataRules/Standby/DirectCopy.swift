package import ClusterModel
import ClusterStore
package import ManagerCore

/// Copies a group of volumes straight to another node for a move or a switchover, and makes the copy their new data.
package struct DirectCopy {
  let context: OperationContext
  let id: OperationID
  package let group: StandbyGroup
  package let target: NodeID

  package init(context: OperationContext, id: OperationID, group: StandbyGroup, target: NodeID) {
    self.context = context
    self.id = id
    self.group = group
    self.target = target
  }

  /// Copies the bulk of the data while the services still run.
  package func sendMost() async throws {
    // Verify an existing standby copy first, because routine syncs compare only changed files. If there is no space or
    // time for the point-in-time copy that this needs, skip it; the next sync then treats all files as changed. The
    // files of a standby server cannot be verified.
    do { if group.move == nil { try await sync(isFinal: false, verifies: true) } } catch let error as WarrenError {
      guard [.resourceExhausted, .deadlineExceeded, .unimplemented].contains(error.code) else { throw error }
    }
    try await sync(isFinal: false)
    // Wait for any job that started during the copy. A running job would make the volume lock fail and waste the copy.
    let store = context.store
    while store.view.isReady(group.primary),
      let run = VolumeLocks.run(using: store.view.volumes(of: group), in: store.view)
    {
      context.activity.report(CopyProgress("waiting for a run of \(run.serviceName)"), of: id)
      try await context.clock.sleep(for: .seconds(1))
    }
    context.activity.report(nil, of: id)
  }

  /// Copies the last changes after the volumes are locked. The source node waits for the writing containers to stop.
  package func sendRest() async throws { try await sync(isFinal: true) }

  /// Turns the target's standby copy into the volumes' data, so that no standby copy remains.
  /// - Parameter copies: the new directories, in the order of `volumes`.
  package func promote(_ volumes: [ClusterVolume], to copies: [DataLocation]) async throws -> [PromotedData] {
    if volumes.isEmpty { return [] }
    // The target node also stores each volume's labels, which tell a restored cluster whether a path is a single file.
    let known = volumes.contains(where: \.isPath) ? try await context.readReplica(of: group)?.replica : nil
    var records: [String: VolumeCopy] = [:]
    for (volume, copy) in zip(volumes, copies) {
      records[volume.dataID] = PromotedData(volume, at: copy, of: known).copy
    }
    let promotion = ReplicaPromotion(group: group.id.rawValue, epoch: group.epoch, volumes: records)
    let replica = try await context.nodes.replicas(on: target).promoteReplica(promotion)
    return zip(volumes, copies).map { PromotedData($0, at: $1, of: replica) }
  }

  private func sync(isFinal: Bool, verifies: Bool = false) async throws {
    let names = context.store.view.volumes(of: group).map(\.name).abridgedList
    let step = isFinal ? "copying the last changes of \(names)" : "\(verifies ? "verifying" : "copying") \(names)"
    context.activity.report(CopyProgress(step), of: id)
    defer { context.activity.report(nil, of: id) }
    var sync = ReplicaSync(group: group.id.rawValue, generation: group.generation, isFinal: isFinal)
    sync.verifies = verifies
    try await withCancellation(when: { await lossOfTarget() }) { [sync] in
      try await context.nodes.replicas(on: group.primary).syncReplica(sync) {
        context.activity.report(CopyProgress(step, done: $0, of: $1), of: id)
      }
    }
  }

  /// Returns an error once the target is down, so that services do not stay stopped until the connection times out.
  private func lossOfTarget() async -> any Error {
    _ = await context.store.until([.node]) { !$0.isReady(target) }
    return WarrenError(.unavailable, "the connection to node \(target) was lost")
  }
}

extension OperationContext {
  package func readReplica(of group: StandbyGroup) async throws -> ReplicaReading? {
    try await nodes.readReplica(of: group, now: store.now())
  }
}
