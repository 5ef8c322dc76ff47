import ClusterModel
import SimulationEngine
import Testing

@testable import HostNetwork

private let seeds: ClosedRange<UInt64> = 1...8

@Suite struct MeshPathsTests {
  private func both(_ mesh: MeshSimulation, _ first: Int, _ second: Int, _ path: MeshPeerStatus.Path) -> Bool {
    mesh.status(first, second)?.path == path && mesh.status(second, first)?.path == path
  }

  @Test(arguments: seeds) func peersBehindPortPreservingNATsConnectDirectly(seed: UInt64) throws {
    var mesh = try MeshSimulation(
      [.open, .site(1, keepsPorts: true), .site(2, keepsPorts: true)], relays: 1, seed: seed)
    #expect(mesh.run(seconds: 5) { $0.status(1, 2)?.path != .unreachable } != nil)
    mesh.run(seconds: 30)
    #expect(both(mesh, 1, 2, .direct))
  }

  @Test(arguments: seeds) func peersBehindRandomPortNATsStayRelayedAndReachable(seed: UInt64) throws {
    var mesh = try MeshSimulation(
      [.open, .site(1, keepsPorts: false), .site(2, keepsPorts: false)], relays: 1, seed: seed)
    #expect(mesh.run(seconds: 5) { both($0, 1, 2, .relayed) } != nil)
    #expect(mesh.run(seconds: 200) { $0.status(1, 2)?.path == .unreachable } == nil)
    #expect(mesh.run(seconds: 2) { $0.status(1, 2)?.relay == "n0" && $0.status(1, 2)?.mtu == 1360 } != nil)
  }

  @Test(arguments: seeds) func peersOnOneLANConnectDirectlyWhileTheUplinkIsDown(seed: UInt64) throws {
    var mesh = try MeshSimulation(
      [.open, .site(1, keepsPorts: false), .site(1, keepsPorts: false)], relays: 1, seed: seed)
    mesh.uplinksDown = [1]
    #expect(mesh.run(seconds: 3) { both($0, 1, 2, .direct) } != nil)
    mesh.run(seconds: 30)
    try mesh.boot(2)
    #expect(mesh.run(seconds: 3) { $0.status(2, 1)?.path == .direct } != nil)
  }

  @Test(arguments: seeds) func peersWithNoDirectPathSwitchRelaysIfOneDiesAndReconnectLater(seed: UInt64) throws {
    var mesh = try MeshSimulation([.open, .open, .open, .open], relays: 2, seed: seed)
    mesh.run(seconds: 10)
    mesh.blocked = [[2, 3]]
    #expect(mesh.run(seconds: 9) { both($0, 2, 3, .relayed) } != nil)
    mesh.run(seconds: 1)
    mesh.nodes[0].isOn = false
    #expect(mesh.run(seconds: 12) { $0.status(2, 3)?.relay == "n1" } != nil)
    mesh.blocked = []
    mesh.run(seconds: 40)
    #expect(both(mesh, 2, 3, .direct))
  }

  @Test(arguments: seeds) func aDeadNodeIsDetectedWithinSecondsAndCausesNoRoutingLoop(seed: UInt64) throws {
    var mesh = try MeshSimulation([.open, .open, .open, .open], relays: 3, seed: seed)
    mesh.run(seconds: 10)
    mesh.nodes[3].isOn = false
    #expect(mesh.run(seconds: 8) { $0.nodes[1].paths?.health["n3"]?.isSilent == true } != nil)
    mesh.run(seconds: 30)
  }

  @Test(arguments: seeds) func aMeshPathStaysDirectWhileThePeersDaemonIsStopped(seed: UInt64) throws {
    var mesh = try MeshSimulation([.open, .open, .site(1, keepsPorts: true)], relays: 1, seed: seed)
    mesh.run(seconds: 20)
    mesh.nodes[2].paths = nil
    let restarts = mesh.restarts
    #expect(mesh.run(seconds: 60) { $0.status(1, 2)?.path != .direct } == nil)
    #expect(mesh.restarts == restarts)
  }

  @Test(arguments: seeds) func aPathsMTUIsLoweredOnlyWhileThePathDropsLargePackets(seed: UInt64) throws {
    var mesh = try MeshSimulation([.open, .open], relays: 1, seed: seed)
    mesh.largestPacket = 1280
    #expect(mesh.run(seconds: 70) { $0.status(0, 1)?.mtu == 1200 } != nil)
    mesh.largestPacket = 1500
    #expect(mesh.run(seconds: 130) { $0.status(0, 1)?.mtu == 1420 } != nil)
  }

  @Test(arguments: seeds) func bothPeersReportUnreachableWhileOneDirectionIsBlocked(seed: UInt64) throws {
    var mesh = try MeshSimulation([.open, .open], relays: 1, seed: seed)
    mesh.run(seconds: 10)
    mesh.blockedOneWay = [[0, 1]]
    #expect(mesh.run(seconds: 12) { both($0, 0, 1, .unreachable) } != nil)
    #expect(mesh.run(seconds: 60) { $0.nodes[0].paths?.health["n1"]?.isSilent != true } == nil)
    mesh.blockedOneWay = []
    #expect(mesh.run(seconds: 7) { both($0, 0, 1, .direct) } != nil)
  }

  @Test(arguments: seeds, [[0, 1], [0, 2], [1, 2]])
  func twoManagersThatCannotReachEachOtherUseTheThirdManagerAsARelay(seed: UInt64, pair: [Int]) throws {
    var mesh = try MeshSimulation([.open, .open, .open], relays: 3, seed: seed)
    mesh.run(seconds: 10)
    mesh.blocked = [Set(pair)]
    #expect(mesh.run(seconds: 10) { both($0, pair[0], pair[1], .relayed) } != nil)
    #expect(mesh.run(seconds: 30) { $0.status(pair[0], pair[1])?.path == .unreachable } == nil)
    // With one manager off, the other two try to reach it through each other, which must not loop.
    mesh.nodes[pair[0]].isOn = false
    mesh.run(seconds: 30)
  }

  @Test(arguments: seeds, [[1], [0, 1]]) func aPeerThatDropsProbesIsReportedButUsable(seed: UInt64, nodes: [Int]) throws
  {
    var mesh = try MeshSimulation([.open, .open], relays: 1, seed: seed)
    mesh.run(seconds: 10)
    for node in nodes { mesh.nodes[node].dropsProbes = true }
    mesh.run(seconds: 30)
    #expect(mesh.run(seconds: 120) { !both($0, 0, 1, .direct) } == nil)
    #expect(mesh.nodes[0].paths?.peersDroppingProbes(now: .microseconds(mesh.now)) == ["n1"])
    mesh.nodes[1].isOn = false
    #expect(mesh.run(seconds: 16) { $0.status(0, 1)?.path == .unreachable } != nil)
  }

  @Test(arguments: seeds) func aPeersShortPausesDoNotChangeItsPath(seed: UInt64) throws {
    var mesh = try MeshSimulation([.open, .open], relays: 1, seed: seed)
    mesh.run(seconds: 10)
    for _ in 0..<40 {
      mesh.nodes[1].pausedUntil = mesh.now + .milliseconds(2800)
      #expect(mesh.run(seconds: 5) { !both($0, 0, 1, .direct) } == nil)
    }
  }

  @Test func aPeerIsNotMarkedDisconnectedBecauseTheLocalNodeWasPaused() {
    var path = PeerPath()
    let reading = PeerPath.Reading(receivedBytes: 100)
    for now in [Duration.zero, .seconds(20)] {
      _ = path.tick(reading, PeerPath.Candidates(), interval: (.seconds(4), .seconds(1)), leads: false, now: now)
      #expect(path.isConnected)
    }
  }

  @Test(arguments: seeds) func allMeshPeersReconnectAfterRandomFaults(seed: UInt64) throws {
    var random = SimulationRandom(seed: seed)
    let keepsPorts = [random.chance(50), random.chance(50)]
    let places: [MeshSimulation.Place] = (0..<4).map { _ in random.int(in: 0...2) }.map {
      $0 == 2 ? .open : .site($0, keepsPorts: keepsPorts[$0])
    }
    var mesh = try MeshSimulation([.open, .open] + places, relays: 2, seed: seed)
    for _ in 0..<8 {
      let node = random.int(in: 0..<6)
      switch random.int(in: 0..<4) {
      case 0: mesh.blocked.insert([node, random.int(in: 0..<6)])
      case 1: mesh.uplinksDown.formSymmetricDifference([node % 2])
      case 2: mesh.nodes[node].isOn = false
      default: try mesh.boot(node)
      }
      mesh.run(seconds: random.int(in: 1...8))
    }
    (mesh.blocked, mesh.uplinksDown) = ([], [])
    for node in 0..<6 where !mesh.nodes[node].isOn { try mesh.boot(node) }
    mesh.run(seconds: 20)
    for from in 0..<6 {
      for to in 0..<6 where to != from { #expect(mesh.status(from, to)?.path != .unreachable, "\(from) to \(to)") }
    }
  }

  @Test func aStoppingTaskWaitsALimitedTimeForAnUnresponsivePeerToStopRoutingToTheTask() throws {
    var mesh = try MeshSimulation([.open, .open], relays: 1, seed: 1)
    let task = IPv4Address("10.72.1.9")!
    _ = mesh.nodes[1].paths?.announce(serving: [], inUse: ["n0": [task]], now: .zero)
    mesh.run(seconds: 10)
    mesh.nodes[1].paths = nil
    let waited = mesh.run(seconds: 30) { $0.nodes[0].paths!.users(of: task, now: .microseconds($0.now)).isEmpty }
    #expect(waited.map { (Duration.seconds(10)...(.seconds(16))).contains($0) } == true)
  }

  @Test(arguments: seeds) func `An idle mesh path stays up, and its failure is still detected`(seed: UInt64) throws {
    var mesh = try MeshSimulation([.open, .open], relays: 1, seed: seed)
    mesh.run(seconds: 10)
    #expect(mesh.run(seconds: 400) { !both($0, 0, 1, .direct) } == nil)
    mesh.blocked = [[0, 1]]
    #expect(mesh.run(seconds: 19) { both($0, 0, 1, .unreachable) } != nil)
  }
}
