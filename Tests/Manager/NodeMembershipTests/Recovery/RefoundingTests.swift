import ClusterModel
import Testing

@testable import ClusterStore
@testable import Consensus
@testable import Dispatching
@testable import ManagerTestKit
@testable import NodeMembership

@Suite struct RefoundingTests {
  private static let now = Timestamp(seconds: 1_800_000_000)

  private func node(_ id: NodeID, _ roles: Set<ClusterNode.Role>, member: UInt64 = 0) -> ClusterNode {
    var node = ClusterNode(id: id, roles: roles, description: NodeDescription(hostname: "h"))
    (node.memberID, node.raftAddress, node.keys) = (member, member == 0 ? "" : "\(id):7946", ["key of \(id)"])
    return node
  }

  /// A cluster with the managers m1, m2 and m3, of which m1 and m3 also run containers, and the worker w1.
  private var before: StoreView {
    var view = StoreView()
    view.index = 50
    var cluster = Cluster(id: "c1")
    (cluster.lastMemberID, cluster.authority) = (7, AuthorityRecord(roots: [[1]], links: [], sealedKey: [2]))
    view.set(cluster)
    for node in [
      node("m1", [.manager, .worker], member: 1), node("m2", [.manager], member: 2),
      node("m3", [.manager, .worker], member: 7),
      node("w1", [.worker]),
    ] { view.set(node) }
    for (number, place) in ["m1", "m2", "m3", "w1", nil].enumerated() {
      var task = ClusterTask(
        id: TaskID("t\(number)"), serviceID: "s", serviceName: "s", slot: number + 1, revision: 1,
        spec: TaskSpec(container: ContainerSpec(image: "x")))
      task.nodeID = place.map { NodeID($0) }
      view.set(task)
    }
    return view
  }

  private func refounding(
    _ manager: NodeID = "m1", containers: Bool = true, backup: Timestamp? = nil, now: Timestamp = now
  ) -> Refounding {
    Refounding(manager: manager, runsContainers: containers, now: now, backup: backup)
  }

  @Test func aRecoveryRemovesTheOtherManagersAndKeepsTheWorkers() throws {
    let after = try refounding()(before)
    #expect(Set(after.nodes.map(\.id)) == ["m1", "w1"])
    #expect(after.node("w1") == before.node("w1"))
    let cluster = try #require(after.cluster)
    #expect(cluster.id == "c1" && cluster.authority == before.cluster?.authority && cluster.restoration == nil)
    #expect(
      cluster.founder == 1_800_000_000_000 && cluster.lastMemberID == cluster.founder
        && after.node("m1")?.memberID == cluster.founder)
    #expect(after.node("m1")?.keys == ["key of m1"], "its certificate holds")
    #expect(
      cluster.formerManagers.map(\.node) == ["m2", "m3"]
        && cluster.formerManagers.map(\.raftAddress) == ["m2:7946", "m3:7946"])
    #expect(Set(after.tasks.map(\.id)) == ["t0", "t3"], "those of m2 and m3 are dropped, and so is the pending one")
    #expect(after.tasks(onNode: "m3").isEmpty)
    #expect(after.index > before.index && cluster.meta.version == after.index)
  }

  @Test func aRecoveredManagerGetsAHigherMemberIDThanAnyBeforeEvenIfTheClockIsWrong() throws {
    #expect(refounding(now: .epoch).founder(of: before) == 1007)
    let again = try refounding(now: .epoch)(refounding()(before))
    #expect(again.cluster?.founder == 1_800_000_001_000)
  }

  /// With the same founder ID, neither group would fence the other.
  @Test func twoManagersThatRecoverTheClusterInTheSameSecondGetDifferentRaftIDs() {
    #expect(
      refounding("m2", now: Self.now + .milliseconds(1)).founder(of: before) > refounding("m1").founder(of: before))
  }

  @Test func aClusterRestoreLocksOutTheFormerManagerEvenIfItHasTheSameName() throws {
    let backup = Timestamp(seconds: 1_799_000_000)
    let after = try refounding(backup: backup)(before)
    #expect(
      after.node("m1")?.keys == [] && after.cluster?.restoration == Cluster.Restoration(from: backup, at: Self.now))
    #expect(after.cluster?.formerManagers.map(\.node) == ["m2", "m3", "m1"])
    #expect(after.tasks(onNode: "m1").map(\.id) == ["t0"], "its containers may still be there")
    // The state has no node of the new name, because the manager announces itself when it starts.
    let renamed = try refounding("m9", backup: backup)(before)
    #expect(Set(renamed.nodes.map(\.id)) == ["w1"] && Set(renamed.tasks.map(\.id)) == ["t3"])
  }

  /// A worker that was away all the time has a certificate from before the first restore.
  @Test func aSecondClusterRestoreKeepsTheTimestampOfTheFirstBackup() throws {
    let first = Timestamp(seconds: 1_799_000_000)
    var once = try refounding(backup: first, now: first + .seconds(60))(before)
    var back = try #require(once.node("w1"))
    back.keysSince = first + .seconds(60)
    once.set(back)
    let twice = try refounding(backup: first + .seconds(3600))(once)
    #expect(
      twice.node("w1")?.keysSince == first + .seconds(3600),
      "the second backup has the keys that it used since the first restoration")
    #expect(twice.cluster?.restoration == Cluster.Restoration(from: first, at: Self.now))
  }

  @Test func aRecoveryCancelsThePendingRemovalOfTheSurvivingManager() throws {
    var view = before
    var own = try #require(view.node("m1"))
    (own.leaving, own.forced, own.roles) = (true, true, [.worker])
    view.set(own)
    let after = try #require(try refounding()(view).node("m1"))
    #expect(after.isLastingManager && !after.forced)
  }

  @Test func aRecoveryKeepsTheListOfRemovedNodeKeys() throws {
    var view = before
    var cluster = try #require(view.cluster)
    cluster.remember(removed: ["key of m4"])
    view.set(cluster)
    #expect(
      try refounding()(view).cluster?.removedKeys == ["key of m4"],
      "those that are given up are not among them: what they have is kept")
  }

  @Test func aManagerRecoveredWithoutTheWorkerRoleKeepsNoTasks() throws {
    let after = try refounding(containers: false)(before)
    #expect(after.node("m1")?.roles == [.manager] && Set(after.tasks.map(\.id)) == ["t3"])
  }

  @Test func recoveringAStateWithoutAClusterIsRefused() {
    #expect(#expect(throws: WarrenError.self) { try refounding()(StoreView()) }?.code == .dataLoss)
  }

  @Test func aRecoveredStateIsReadBackFromItsSnapshot() throws {
    let after = try refounding()(before)
    let read = try StoredState.view(snapshot: (after.index + 3, try StoredState.snapshot(of: after)), entries: [])
    #expect(Set(read.nodes.map(\.id)) == ["m1", "w1"] && read.cluster == after.cluster && read.tasks.count == 2)
  }

  /// A returning manager reads its state this way, because it needs the newest authority before it contacts its peers.
  @Test func theStateReadFromARaftLogIncludesItsCommittedEntries() async throws {
    let scratch = ScratchStore()
    let (store, log) = try await scratch.open()
    for name in ["a", "b", "c"] { try await store.update { try $0.put(makeService(name)) } }
    let committed = Int(log.storage.hardState.commit)
    #expect(committed >= 3, "all but the last, at least")
    #expect(
      try StoredState.view(committedIn: log.storage).services.count == committed - 1, "the first entry began the term")
    try await log.close()
  }

  @Test func workersHaveTenMinutesToReconnectAfterARecovery() throws {
    let after = try refounding()(before)
    let graces = [-2000, -990, 0, 60, 600, 5000].map {
      Dispatcher.refoundedGrace(of: after, now: Self.now + .seconds($0))
    }
    #expect(graces == [.zero, .seconds(600), .seconds(600), .seconds(540), .zero, .zero])
    #expect(Dispatcher.refoundedGrace(of: before, now: .epoch) == .zero)
  }
}
