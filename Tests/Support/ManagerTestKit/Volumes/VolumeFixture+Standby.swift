import ClusterModel
import GRPCCore
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerCore

extension VolumeFixture {
  var group: StandbyGroup? { view.standbyGroups["g"] }

  /// Lets the nodes copy to each other.
  func connectNodes() async throws {
    disks.change { $0.store = store }
    try await store.update { transaction in
      for var node in transaction.view.nodes {
        node.blocks = [try IPv4Subnet("10.0.\(node.id.rawValue.suffix(1)).0/24")]
        try transaction.put(node)
      }
    }
  }

  /// Gives n2 a standby of `data` that holds `rows` and is a minute old. The volume itself then holds `newer rows`.
  func addStandby(_ mode: StandbyPolicy.Failover = .manual) async throws {
    try await connectNodes()
    var group = StandbyGroup(id: "g", primary: "n1")
    group.standbyNode = "n2"
    group.members = ["id-data": "id-data"]
    group.policy.failover = mode
    try await store.update { try $0.put(group) }
    try await disks.copier.replicas(on: "n1").syncReplica(.init(group: "g", generation: 1, isFinal: true)) { _, _ in }
    disks.change { $0.replicas["g"]?.replica.age = .seconds(60) }
    write("newer rows")
  }

  func write(_ content: String) { disks.change { $0.directories["n1"]?["id-data"]?.content = content } }

  func previewFailover() async throws -> Warren_V1_StartFailoverResponse {
    try await client.startFailover(ofVolume: "data", confirmed: nil, .defaults)
  }

  func startFailover() async throws -> String {
    let confirmed = try await previewFailover().failover
    return try await client.startFailover(ofVolume: "data", confirmed: confirmed, machineIsOff: true, .defaults)
      .operation.id
  }

  /// The error of this failover request, or of a dry run if it is nil; empty if the request is accepted.
  func refusal(of request: FailoverRequest? = nil) async -> String {
    do {
      _ = try await client.startFailover(ofVolume: "data", confirmed: request?.wire, .defaults)
      return ""
    } catch {
      return "\(error)"
    }
  }

  func setUp(_ id: NodeID) async throws {
    disks.change { $0.disconnected.remove(id) }
    try await store.update { transaction in
      var node = try #require(transaction.view.node(id))
      node.state = .ready
      try transaction.put(node)
    }
  }

  /// Performs the operation, and runs `body` while the operation's node call of this name is held back.
  func finish(_ id: String, holding call: String, _ body: () async throws -> Void) async throws -> ClusterOperation {
    disks.change { $0.held = call }
    return try await leading {
      try await disks.awaitHeldCall()
      try await body()
      disks.change { $0.held = nil }
      return try await finished(id)
    }
  }

  /// Loses the leader during the node call of this name, and lets the next leader finish the operation.
  func finish(_ id: String, changingLeaderAt call: String) async throws -> ClusterOperation {
    disks.change { $0.held = call }
    try await leading { try await disks.awaitHeldCall() }
    disks.change { $0.held = nil }
    return try await leading { try await finished(id) }
  }
}
