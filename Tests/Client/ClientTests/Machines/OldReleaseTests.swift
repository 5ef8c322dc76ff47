import ClusterModel
import ProgramSupport
import Testing
import WarrenProto

@testable import ClientKit
@testable import Machines

/// The client's check of the managers' versions, and the steps that `cluster upgrade` allows.
@Suite struct OldReleaseTests {
  private let previous = WarrenVersion.previous
  private let current = WarrenVersion.current

  /// Managers m1, m2 and so on with these versions, and one outdated worker.
  private func nodes(_ managers: [String]) -> [ClusterNode] {
    let worker = node("w1", .worker, "0.3.0")
    return managers.enumerated().map { node("m\($0 + 1)", .manager, $1) } + [worker]
  }

  private func node(_ name: String, _ role: ClusterNode.Role, _ version: String) -> ClusterNode {
    var description = NodeDescription(hostname: name, warrenVersion: version)
    description.featureLevel = version == current ? .current : version == previous ? .previous : .init(rawValue: 1)
    var node = ClusterNode(id: NodeID(name), roles: [role], description: description)
    node.state = .ready
    return node
  }

  /// - Returns: the refusal, if any, and whether the check has listed the nodes.
  private func check(answering version: String, stored: [String]) async -> (refusal: String?, hasListed: Bool) {
    var info = Warren_V1_GetClusterInfoResponse()
    info.version = version
    info.servers = stored.map { _ in Warren_V1_RaftServer() }
    var hasListed = false
    do {
      try await ManagerVersions.check(info) {
        hasListed = true
        return nodes(stored)
      }
      return (nil, hasListed)
    } catch { return (WarrenError.message(of: error), hasListed) }
  }

  private func upgradeRefusal(from managers: [String], to version: String) -> String? {
    do { try UpgradeProgress.requireOneStep(from: nodes(managers), to: version) } catch { return error.message }
    return nil
  }

  @Test func releasesAreComparedByTheirFirstTwoNumbers() {
    #expect(WarrenVersion.isOlder("0.9.0", than: "0.10.0") && WarrenVersion.isOlder("0.7.9", than: "0.8.0"))
    #expect(!WarrenVersion.isOlder("0.8.0", than: "0.8.1-2") && !WarrenVersion.isOlder("1.0.0", than: "0.9.0"))
    #expect(WarrenVersion.isOlder(previous, than: current))
  }

  @Test func aCurrentManagerIsAcceptedWithOneCallEvenIfItsStoredNodesAreOld() async {
    let (refusal, hasListed) = await check(answering: current, stored: ["0.3.0", "0.3.0", "0.3.0"])
    #expect(refusal == nil && !hasListed)
  }

  @Test func managersOfThePreviousReleaseAreAcceptedBesideAnOutdatedWorker() async {
    #expect(await check(answering: previous, stored: [previous, current, previous]).refusal == nil)
    let (refusal, hasListed) = await check(answering: previous, stored: [previous])
    #expect(refusal == nil && !hasListed)
  }

  @Test(arguments: ["0.7.0", WarrenVersion.previous])
  func theClientNamesTheOutdatedManagersWhicheverAnswers(version: String) async throws {
    let refusal = try #require(await check(answering: version, stored: [previous, "0.7.0", "0.7.0"]).refusal)
    #expect(refusal.hasPrefix("managers m2 (0.7.0), m3 (0.7.0) run a release older than \(previous); nothing was"))
    #expect(refusal.contains("a running cluster goes through \(previous)"))
  }

  @Test func anOutdatedManagerIsRefusedEvenIfItsStoredNodeIsNewer() async {
    #expect(await check(answering: "0.7.0", stored: [previous]).refusal?.hasPrefix("the manager runs") == true)
  }

  @Test func anUpgradeOfSeveralManagersMustNotSkipThePreviousRelease() throws {
    let refusal = try #require(upgradeRefusal(from: [previous, previous, "0.7.0"], to: current))
    #expect(refusal.hasPrefix("manager m3 (0.7.0) runs") && refusal.contains("nothing was changed"))
    #expect(refusal.contains("upgrade to \(previous) first") && refusal.contains("or stop all managers"))
    #expect(upgradeRefusal(from: [previous, previous, "0.7.0"], to: previous) == nil)
  }

  @Test func onlyASingleServerSkipsThePreviousReleaseIfItUnderstandsTheCommand() throws {
    try UpgradeProgress.requireOneStep(from: [node("m1", .manager, "0.5.0")], to: current)
    #expect(throws: WarrenError.self) {
      try UpgradeProgress.requireOneStep(from: [node("m1", .manager, "0.4.0")], to: current)
    }
    #expect(upgradeRefusal(from: ["0.7.0"], to: current)?.hasSuffix("apt install ./warren_\(current)_ARCH.deb") == true)
  }

  @Test func anOutdatedWorkerIsNoObstacleToAnUpgrade() {
    let managers = [previous, current, previous]
    #expect(upgradeRefusal(from: managers, to: current) == nil)
    #expect(UpgradeProgress(nodes: nodes(managers), info: .init()).obstacle == nil)
  }
}
