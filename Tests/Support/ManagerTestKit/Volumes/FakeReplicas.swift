import ClusterModel
import NIOConcurrencyHelpers

@testable import ClusterStore

/// One node's side of the replicas on `FakeDisks`. It reads its plans from the store.
struct FakeReplicas: ReplicaOperations {
  struct Stored {
    var replica: Replica
    /// The copied contents, by their data id on the primary.
    var contents: [String: String]
    var promotion: ReplicaPromotion?
    /// The age of the copy if the replay of its log fails; nil if the replay succeeds.
    var ageWithoutWAL: Duration?
  }

  let node: NodeID
  let disks: FakeDisks

  func listReplicas() -> [ReplicaStatus] {
    disks.state.withLockedValue { $0.replicas }.map { group, stored in
      var status = ReplicaStatus(group: group)
      if stored.promotion == nil { status.replica = stored.replica }
      return status
    }
  }

  func syncReplica(_ sync: ReplicaSync, report: @escaping FetchReport) async throws {
    try await disks.begin(sync.isFinal ? "final sync" : "sync", on: node)
    try disks.state.withLockedValue { state in
      if let error = state.syncError { throw error }
      guard let group = state.store?.view.standbyGroups[StandbyGroupID(sync.group)] else {
        throw WarrenError(.notFound, "no plan")
      }
      var replica = Replica(epoch: group.epoch, generation: group.generation)
      replica.dataIDs = Set(group.members.values)
      let contents = state.directories[node, default: [:]].mapValues(\.content)
      state.replicas[sync.group] = Stored(replica: replica, contents: contents)
    }
  }

  func replayWAL(ofGroup group: String) async throws {
    try await disks.begin("replay", on: node)
    disks.state.withLockedValue { state in
      state.replicas[group]?.replica.walAge = nil
      if let age = state.replicas[group]?.ageWithoutWAL { state.replicas[group]?.replica.age = age }
    }
  }

  func promoteReplica(_ promotion: ReplicaPromotion) async throws -> Replica {
    let replica = try disks.state.withLockedValue { state -> Replica in
      guard let stored = state.replicas[promotion.group], stored.promotion == nil || stored.promotion == promotion
      else { throw WarrenError(.failedPrecondition, "no replica") }
      state.replicas[promotion.group]?.promotion = promotion
      for (source, copy) in promotion.volumes where stored.promotion == nil {
        let directory = FakeDisks.Directory(name: copy.name, content: stored.contents[source] ?? "")
        state.directories[node, default: [:]][copy.dataID] = directory
      }
      return stored.replica
    }
    try await disks.begin("promote", on: node)
    return replica
  }
}
