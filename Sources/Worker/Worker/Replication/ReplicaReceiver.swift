import ClusterModel
import Foundation
import Sockets
import VolumeStorage

/// Receives one transfer of a standby group's data, and writes it to the replica on this node.
struct ReplicaReceiver: Sendable {
  let plan: StandbyPlan
  let directory: ReplicaDirectory
  let link: ReplicationLink
  /// The incoming connections that the primary opens for rsync.
  let connections: AsyncStream<PeerConnection>

  /// Receives the copy. The caller has already read the `begin` message.
  func run() async throws {
    try Rsync.requireProgram()
    let isReady = directory.replica(at: .now).map { plan.group.isWhole($0) && plan.group.isReady($0) } == true
    try await ThreadPriority.$isUrgent.withValue(!isReady && !plan.isTemporary) { try await receiveCopy() }
  }

  private func receiveCopy() async throws {
    let token = try await directory.begin(epoch: plan.epoch, keepsCopy: !plan.isTemporary, now: .now)
    // Read this node's clock before answering. The primary reads its data only after the answer, so the replica never
    // appears newer than it is, whatever the primary's clock says.
    let moment = NodeTime.now
    let hasSpare = directory.hasSpare
    try await link.send(.ready(token: token, checks: true, isUrgent: ThreadPriority.isUrgent))
    while true {
      switch try await link.receive() {
      case .volume(let id, let sizeBytes): try await receive(try member(id), sizeBytes: sizeBytes)
      case .check(let id, let request, let isUnchanged):
        let list = try await directory.digests(
          request, of: try member(id).dataID, includesSpare: hasSpare && isUnchanged)
        try await link.send(.digests(list: list))
        continue
      case .syncBase(let id, let base): try await directory.setSyncBase(base, of: try member(id).dataID)
      case .commit(let sizes, let identities, let isFenced, let token, let writers):
        let contents = sizes.map { plan.contents(sizes: $0, identities: identities, isFenced: isFenced) }
        return try await directory.commit(contents, token: token, moment: moment, writers: writers ?? .healthy)
      default: throw ReplicationMessage.unexpected
      }
      try await link.send(.done)
    }
  }

  private func member(_ id: String) throws -> ClusterVolume {
    if let volume = plan.volumes.first(where: { $0.dataID == id }) { return volume }
    throw ReplicationMessage.unexpected
  }

  private func receive(_ volume: ClusterVolume, sizeBytes: Int64) async throws {
    var tree = try await directory.incomingTree(
      of: volume.dataID, name: volume.name, sizeBytes: sizeBytes, group: plan.dataIDs, seeds: plan.seeds)
    var message = try await link.ask(.done)
    while case .files(let list) = message {
      try await tree.prepare(list)
      message = try await link.ask(.done)
    }
    guard case .transfer(let mayChange, let offersBlocks) = message else { throw ReplicationMessage.unexpected }
    let ticket = UUID().uuidString
    let usesBlocks = offersBlocks == true && tree.wantsBlocks
    try await link.send(.accepted(rsync: tree.rsync, ticket: ticket, blocks: usesBlocks))
    for await connection in connections {
      // Skip a connection that sends the wrong ticket. It may belong to an earlier transfer and have arrived late.
      guard (try? await connection.receive(atMost: ticket.utf8.count)) == Array(ticket.utf8) else { continue }
      connection.socket.setTimeout(seconds: 0)
      defer { connection.socket.shutDown() }
      if usesBlocks { try await tree.receiveBlocks(over: connection) }
      return try await tree.receive(over: connection.socket.descriptor, mayChange: mayChange)
    }
    throw CancellationError()
  }
}
