import ClusterModel
import Foundation
import Logging
import TestKit
import Testing

@testable import VolumeStorage
@testable import Worker

/// The nodes `a` and `b` on loopback, with real rsync. The primary `a` has the path `source`. Needs root.
final class ReplicationPair {
  /// A source of data that no container uses.
  private struct Source: ReplicaSource {
    let store: CopyStore

    func locate(_ data: CopiedData) async throws -> OriginalData {
      try await store.locate(data.dataID, name: data.name, hostPath: data.hostPath)
    }

    func withStandbyCopy(
      of originals: [String: OriginalData], maxFreeze: Duration, _ body: @Sendable (DataCopy) async throws -> Void
    ) async throws {
      try await store.withCopy(of: originals, isOfStandby: true) {
        try await $0()
      } _: {
        try await body(DataCopy(paths: $0, frozenFor: .zero, takenAt: .epoch))
      }
    }

    func withoutWriters(of group: [CopiedData], _ body: @Sendable () async throws -> Void) async throws {
      try await body()
    }

    func keepStandbyCopies(of dataIDs: Set<String>) {}
  }

  struct Node {
    let peers: PeerChannel
    let replication: ReplicationReconciler
    let directories: VolumeDirectories
    let source: any ReplicaSource
    let store: ReplicaStore

    init(_ id: NodeID, base: String, port: UInt16) {
      var logger = Logger(label: id.rawValue)
      logger.logLevel = .critical
      let volumes = VolumeReconciler(directory: "\(base)/\(id)", runDirectory: "\(base)/run") { _ in }
      directories = volumes.mounter.directories
      source = Source(store: volumes.copies)
      store = ReplicaStore(directories: directories, copies: volumes.copies)
      peers = PeerChannel(node: id, port: port, logger: logger)
      peers.answerRequests { group, bytes in Array(group.utf8) + bytes }
      replication = ReplicationReconciler(volumes: volumes, source: source, peers: peers, logger: logger) { _ in true }
    }
  }

  let base = FileManager.default.temporaryDirectory.appending(path: "warren-replicas-\(VolumeID.random())").path
  let a: Node
  let b: Node
  var plan: StandbyPlan
  /// Each pair has its own addresses, so that tests which chose the same port do not collide.
  private let network = "127.\(Int.random(in: 1...250))"
  private let listening: Task<Void, Never>

  init(isMove: Bool = false) async throws {
    let port = UInt16(TemporaryPorts.next())
    a = Node("a", base: base, port: port)
    b = Node("b", base: base, port: port)
    var group = StandbyGroup(id: "g", primary: "a")
    group.standbyNode = "b"
    group.move = isMove ? "move" : nil
    var volume = ClusterVolume(id: "v", path: "\(base)/source", on: "a")
    volume.name = "rows"
    volume.hasData = true
    plan = StandbyPlan(group: group, volumes: [volume], key: [UInt8](repeating: 7, count: 32))
    listening = Task { [peers = b.peers] in await peers.run() }
    try FileManager.default.createDirectory(atPath: "\(base)/source", withIntermediateDirectories: true)
    try await assign(to: a, b)
    try await eventually("b listens") { (try? await a.peers.request([], to: "b", in: plan)) != nil }
  }

  deinit {
    listening.cancel()
    for node in ["a", "b"] { umount2("\(base)/\(node)", Int32(MNT_DETACH)) }
    try? FileManager.default.removeItem(atPath: base)
  }

  func assign(to nodes: Node...) async throws {
    var state = Assignment.complete([])
    state.standbys.updated = [plan]
    for (number, id) in [NodeID("a"), "b"].enumerated() {
      let block = try IPv4Subnet("\(network).\(number).0/24")
      let peer = MeshPeer(id: id, publicKey: [], port: 0, hosts: [], blocks: [block], relayLane: nil)
      state.network.updated.append(.peer(try #require(peer)))
    }
    for node in nodes {
      await node.peers.take(state)
      await node.replication.take(state)
    }
  }

  @discardableResult func shell(_ script: String) async throws -> String {
    try await Program.text("sh", ["-ec", "cd \(base); \(script)"], to: "run the test's script")
  }

  /// Sends one copy, as the schedule would.
  @discardableResult func copy(
    _ method: ReplicaSender.Method = .copy(maxFreeze: .seconds(60)), report: @escaping FetchReport = { _, _ in }
  ) async throws -> ReplicaSender.Outcome {
    try await sender(report: report).send(method)
  }

  func sender(report: @escaping FetchReport = { _, _ in }) -> ReplicaSender {
    ReplicaSender(plan: plan, peers: a.peers, source: a.source, store: a.store, isFenced: { _ in true }, report: report)
  }

  /// Repeats copies until one finds no change, which means that the index covers every file.
  func settle(_ method: ReplicaSender.Method = .copy(maxFreeze: .seconds(60))) async throws {
    try await eventually("a copy finds no change") { try await copy(method).changedBytes == nil }
  }

  func sync(isFinal: Bool) async throws {
    let request = ReplicaSync(group: "g", generation: plan.generation, isFinal: isFinal)
    try await a.replication.syncReplica(request) { _, _ in }
  }

  /// Does what `volume verify` does.
  /// - Returns: the files that differed.
  func verify() async throws -> [String] {
    var request = ReplicaSync(group: "g", generation: plan.generation, isFinal: false)
    request.verifies = true
    try await a.replication.syncReplica(request) { _, _ in }
    return try #require(await status).verification.differences
  }

  /// The replica's status on the primary.
  var status: ReplicaStatus? { get async { await a.replication.listReplicas().first } }

  var replica: Replica? { get async { await b.replication.listReplicas().first?.replica } }

  /// Promotes the replica into `b/new/data`.
  @discardableResult func promote(epoch: UInt64 = 1) async throws -> Replica {
    let volumes = ["v": VolumeCopy(dataID: "new", name: "rows")]
    return try await b.replication.promoteReplica(ReplicaPromotion(group: "g", epoch: epoch, volumes: volumes))
  }

  /// Lists the directory's names, contents, owners, modes, links, mtimes and extended attributes, which include ACLs.
  func describe(_ directory: String) async throws -> String {
    try await shell(
      """
      cd \(directory); find . -printf '%p %y %m %U:%G %n %T@ %l\\n' | sort; find . -type f -exec cksum {} + | sort
      find . -exec python3 -Sc 'import os, sys
      for path in sorted(sys.argv[1:]):
        for name in sorted(os.listxattr(path, follow_symlinks=False)):
          print(ascii(path), name, os.getxattr(path, name, follow_symlinks=False))' {} +
      """)
  }

  func expectPromotion(toEqual directory: String = "source", at location: SourceLocation = #_sourceLocation)
    async throws
  {
    try await promote()
    let expected = try await describe(directory)
    #expect(try await describe("b/new/data") == expected, sourceLocation: location)
  }

  func expectFailure(
    _ code: WarrenError.Code, _ text: String, at location: SourceLocation = #_sourceLocation,
    _ body: () async throws -> Void
  ) async {
    let error = await #expect(throws: WarrenError.self, sourceLocation: location) { try await body() }
    #expect(error?.code == code, "\(error?.message ?? "")", sourceLocation: location)
    #expect(error?.message.contains(text) == true, "\(error?.message ?? "")", sourceLocation: location)
  }
}
