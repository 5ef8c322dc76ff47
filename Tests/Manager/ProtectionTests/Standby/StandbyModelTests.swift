import ClusterModel
import Foundation
import TestKit
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Orchestration
@testable import Protection

/// Applies random changes and faults around one standby. After each step, a copy of the store loses the volume's node.
/// Seeds run one at a time, because two would take both threads of a small machine from the tests that have deadlines.
@Suite(.serialized) struct StandbyModelTests {
  /// A seed takes about 2 s in a debug build, so only `make soak` runs more than a few.
  private static let lastSeed = ProcessInfo.processInfo.environment["WARREN_STANDBY_SEEDS"].flatMap { UInt64($0) } ?? 6

  @Test(arguments: 1...max(lastSeed, 1))
  func wheneverStatusIsHealthyReplicatedDataSurvivesTheLossOfANode(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let world = try StandbyWorld()
    try world.site.enable { $0.failover = seed.isMultiple(of: 2) ? .auto : .manual }
    var losses = 0
    for step in 0..<400 {
      // Refused commands are ignored, since they change nothing.
      if step < 300, Int.random(in: 0..<12, using: &random) == 0 { try? disturb(world, using: &random) }
      if step == 300 { try repair(world) }
      try world.tick()
      guard world.conditions.isEmpty else { continue }
      losses += 1
      try expectSurvival(in: world, "seed \(seed), step \(step)")
    }
    #expect(losses > 0, "status never clears: \(world.conditions.map(\.summary))")
  }

  private func expectSurvival(in world: StandbyWorld, _ comment: Comment) throws {
    let group = try #require(world.group, comment)
    let status = StandbyStatus.all(in: world.site.view, reports: world.reports, now: world.site.now)
    let shown = try #require(status.first?.replica?.age, comment)
    let site = try StandbySite()
    site.view = world.site.view
    site.now = world.site.now
    try site.node(group.primary) { $0.state = .down }
    try world.align(site)
    if site.view.volumes(of: group).contains(where: { $0.standby?.failover == .auto }) {
      #expect(automaticObstacle(in: site, world) == nil, comment)
    }
    let (request, found) = try world.failOver(in: site)
    let copy = try #require(found, comment)
    #expect(copy.isUsable && site.now - copy.dataTime <= shown && request.emptyVolumes.isEmpty, comment)
    let service = try #require(site.view.service("db"))
    let home = try #require(MountResolver(site.view).home(of: service, slot: 1).node.flatMap(site.view.node), comment)
    #expect(home.state == .ready && home.runtimeProblem.isEmpty, comment)
    #expect(PlacementRules(service.spec.task.placement).allow(home), comment)
    #expect(service.spec.task.writtenPaths.isEmpty, comment)
  }

  /// What would block an automatic failover once the leases have run out.
  private func automaticObstacle(in site: StandbySite, _ world: StandbyWorld) -> Promotion.Obstacle? {
    guard let group = site.group, let replica = group.standbyNode.flatMap(world.reading)?.replica else {
      return .noReplica
    }
    let grantor = GrantorStatus(remaining: .zero, silence: .seconds(14), hasHeardPrimary: true, revokedFor: nil)
    return Promotion.obstacle(
      group.leaseTerms, maxLoss: group.policy.maxLoss, isPrimaryDown: true,
      replica: .init(
        epoch: replica.epoch, generation: replica.generation, isFenced: replica.isFenced, age: replica.age),
      leader: grantor, standby: .init(grantor: grantor, connectedFor: .seconds(600), hearsPrimaryFor: nil))
  }

  private func disturb(_ world: StandbyWorld, using random: inout SeededGenerator) throws {
    let site = world.site
    let node = NodeID("n\(Int.random(in: 1...3, using: &random))")
    let isOn = Bool.random(using: &random)
    switch Int.random(in: 0..<14, using: &random) {
    case 0:
      try site.node(node) {
        $0.availability = isOn ? .drain : .active
        $0.drainedByAdministrator = isOn
      }
    case 1: try site.node(node) { $0.state = isOn ? .down : .ready }
    case 2: try site.node(node) { $0.runtimeProblem = isOn ? "no answer" : "" }
    case 3: world.readOnlyNodes = isOn ? [node] : []
    case 4: world.isLinkBroken = isOn
    case 5: world.firstCopyTime = .seconds(isOn ? 100 : 4)
    case 6: try site.enable { $0.nodeID = isOn ? node.rawValue : "" }
    case 7: try site.enable { $0.failover = isOn ? .auto : .manual }
    case 8: try deploy(site) { $0.task.placement.constraints = isOn ? ["node.id!=\(node)"] : [] }
    case 9:
      try deploy(site) { if isOn { $0.task.container.mounts.append(Mount(kind: .bind, source: "/srv", target: "/s")) } }
    case 10:
      // Gives the volumes new data, as `volume release` or a renewal of anonymous volumes does.
      guard let group = world.group, site.view.hasPrimary(group) else { return }
      world.startWriter(needing: .seconds(20))
      try site.volumes { if group.members[$0.id] != nil { $0.dataID += "'" } }
    case 11: if world.group.map(site.view.hasPrimary) == false { try world.failOver(in: site) }
    case 12: world.newLeader()
    default: try repair(world)
    }
  }

  private func deploy(_ site: StandbySite, _ change: (inout ServiceSpec) -> Void = { _ in }) throws {
    try site.deploy("db", ["rows", "wal"], change)
  }

  private func repair(_ world: StandbyWorld) throws {
    world.isLinkBroken = false
    world.readOnlyNodes = []
    world.firstCopyTime = .seconds(4)
    for node in world.site.view.nodes.map(\.id) {
      try world.site.node(node) {
        $0.state = .ready
        $0.availability = .active
        $0.drainedByAdministrator = false
        $0.runtimeProblem = ""
      }
    }
    try deploy(world.site)
  }
}
