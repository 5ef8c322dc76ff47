import ClusterModel
import TestKit
import Testing

@testable import HostNetwork

@Suite struct RoutingTests {
  private static let range = ClusterRange.defaults[0]
  private static let configuration = NetworkConfiguration(
    subnet: IPv4Subnet(address: IPv4Address(rawValue: 0x0a58_0000), prefixLength: 16), stateDirectory: "/nowhere")
  private var router = ServiceRouter(node: "n0")

  init() {
    let peers = (0..<3).compactMap {
      MeshPeer(id: NodeID("n\($0)"), publicKey: [], port: 1, hosts: [], blocks: [Self.range.blocks[$0]], relayLane: nil)
    }
    router.apply(Changes(updated: [.range(Self.range), Self.service(0)] + peers.map(NetworkRecord.peer)))
  }

  private static func service(_ number: Int) -> NetworkRecord {
    .service(
      ServiceRecord(
        id: ServiceID("s\(number)"), name: "s\(number)", virtualIP: range.virtualIPs[number + 1], networks: []))
  }

  private static func address(_ node: Int, _ last: Int = 2) -> IPv4Address { range.blocks[node][last] }

  private static func task(
    on node: Int, _ last: Int = 2, _ state: TaskEndpoint.State = .serving, of service: Int = 0,
    in network: String = "default"
  )
    -> NetworkRecord
  {
    var task = TaskEndpoint(
      id: TaskID("t\(node).\(last)"), service: ServiceID("s\(service)"), node: NodeID("n\(node)"),
      address: address(node, last))
    (task.state, task.networks) = (state, [network])
    return .endpoint(task)
  }

  private mutating func backends() -> [IPv4Address]? { router.takeUpdate()?.routes["s0"]?.backends.map(\.address) }

  @Test mutating func tasksOnAnUnresponsiveNodeGetTrafficOnlyIfNoOtherTaskIsAvailable() {
    router.apply(Changes(updated: [Self.task(on: 1), Self.task(on: 2)]))
    #expect(backends() == [Self.address(1), Self.address(2)])
    router.observe(["n1": PeerHealth(isSilent: true)])
    #expect(backends() == [Self.address(2)])
    #expect(router.inUse["n1"] == [])
    router.observe(["n2": PeerHealth(isSilent: true)])
    #expect(backends() == [Self.address(1), Self.address(2)])
  }

  @Test mutating func taskReadinessFromTheHostingNodeOverridesReadinessFromTheManager() {
    router.apply(
      Changes(updated: [
        Self.task(on: 0), Self.task(on: 1), Self.task(on: 1, 3, .notReady), Self.task(on: 1, 4, .stopping),
      ]))
    router.setServing([])
    router.observe(["n1": PeerHealth(serving: [Self.address(1, 3), Self.address(1, 4)])])
    #expect(backends() == [Self.address(1, 3)])
    router.observe(["n1": PeerHealth(serving: [Self.address(1, 3), Self.address(1, 4)])])
    #expect(backends() == nil, "the same news changes nothing")
  }

  @Test mutating func aFullUpdateReplacesAllEarlierRoutingRecords() {
    router.apply(Changes(updated: [Self.task(on: 1)]))
    let kept = router.records.values.filter { $0 != Self.task(on: 1) }
    #expect(router.apply(Changes(updated: kept), isComplete: true) == ["task/t1.2"])
    #expect(backends() == [] && router.wantedPeers.isEmpty)
  }

  @Test mutating func removingOneBackendUpdatesAFewNftablesElementsInsteadOfRewritingTheRules() {
    var rules = ClusterRules(Self.configuration)
    router.apply(Changes(updated: (1...500).map(Self.service) + [Self.task(on: 1), Self.task(on: 2)]))
    _ = rules.apply(router.takeUpdate()!)
    #expect(!rules.takeScript().isElementsOnly)
    router.apply(Changes(updated: [Self.task(on: 2, 2, .stopping)]))
    let departed = rules.apply(router.takeUpdate()!)
    #expect(departed.map(\.backend) == [Self.address(2)])
    #expect(
      rules.takeScript().text == """
        delete element ip warren0.cluster backends { 10.79.0.1 . 1 }
        delete element ip warren0.cluster services { 10.79.0.1 }
        add element ip warren0.cluster services { 10.79.0.1 : goto pick1 }

        """)
    #expect(rules.takeScript().text.isEmpty)
  }

  /// Plays the scripts to a model of the kernel, which refuses what nftables would.
  @Test(arguments: 1...20 as ClosedRange<UInt64>) mutating func incrementalRuleChangesEqualAFullRewrite(seed: UInt64) {
    func play(_ script: String, to elements: inout [String: String]) {
      if script.contains("delete table") { elements = [:] }
      for line in script.split(separator: "\n") where line.contains(" element ") {
        let words = line.split(separator: " ", maxSplits: 5)
        for element in words[5].dropFirst(2).dropLast(2).split(separator: ", ") {
          let key = "\(words[4]) \(element.split(separator: " : ")[0])"
          #expect((elements[key] == nil) == (words[0] == "add"), "\(line)")
          elements[key] = words[0] == "add" ? String(element) : nil
        }
      }
    }
    var random = SeededGenerator(seed: seed)
    var (rules, kernel) = (ClusterRules(Self.configuration), [String: String]())
    for _ in 0..<80 {
      let pick = { (count: Int) in Int.random(in: 0..<count, using: &random) }
      // A last byte of 1 is the node's own address, as a task on the host's network has.
      let task = Self.task(
        on: pick(3), 1 + pick(4), pick(2) == 0 ? .serving : .notReady, of: pick(3), in: "net\(pick(2))")
      let service = Self.service(pick(3), at: pick(2) == 0 ? nil : Self.fixed, in: "net\(pick(2))")
      let record = pick(4) == 0 ? service : task
      router.apply(pick(3) == 0 ? Changes(removed: [record.id]) : Changes(updated: [record]))
      _ = rules.apply(router.takeUpdate()!)
      if pick(2) == 0 { play(rules.takeScript().text, to: &kernel) }
    }
    play(rules.takeScript().text, to: &kernel)
    var whole: [String: String] = [:]
    rules.invalidate()
    play(rules.takeScript().text, to: &whole)
    #expect(kernel == whole)
  }

  @Test func aMeshProbeSurvivesEncodingAndDecodingAndFuzzedInputDoesNotCrashTheDecoder() {
    let probe = MeshProbe(
      isInterested: true, trial: 0, yourEndpoint: HostPort("[2001:db8::1]:5"),
      serving: [Self.address(0), Self.address(1, 254)],
      inUse: [Self.address(2)], tasks: PeerTasks([Self.address(0): "a"], draining: [Self.address(1)]))
    let packet = ProbePacket(sequence: 513, probe: probe, size: 200)
    #expect(ProbePacket(packet.bytes[...]) == packet)
    for bytes in Fuzzer(corpus: [packet.bytes]) {
      #expect(ProbePacket(bytes[...]).map { $0.size == bytes.count + 20 } ?? true)
    }
  }

  private static func stackTask(on node: Int, _ change: (inout TaskEndpoint) -> Void = { _ in }) -> NetworkRecord {
    var task = TaskEndpoint(id: TaskID("t\(node)"), service: "s0", node: NodeID("n\(node)"), address: address(node))
    task.isInStack = true
    change(&task)
    return .endpoint(task)
  }

  private mutating func targets(after records: NetworkRecord...) -> [IPv4Address]? {
    router.apply(Changes(updated: records))
    return router.takeUpdate()?.routes["s0"]?.targets.map(\.address)
  }

  @Test mutating func aStackServiceFallsBackToUnreadyTasksWhileNoTaskIsReady() {
    #expect(targets(after: Self.task(on: 1, 9, .notReady)) == [], "outside a stack")
    #expect(targets(after: Self.stackTask(on: 1)) == [Self.address(1)], "it may run unreported")
    #expect(targets(after: Self.stackTask(on: 2) { $0.isRunning = true }) == [Self.address(2)])
    #expect(targets(after: Self.stackTask(on: 1) { $0.state = .serving }) == [Self.address(1)])
    router.observe(["n1": PeerHealth(isSilent: true)])
    #expect(targets() == [Self.address(2)], "a running task is better than a ready one on a dead node")
  }

  @Test mutating func standbyAndStoppingTasksAreNotFallbackBackends() {
    let standby = Self.stackTask(on: 1) { $0.isStandby = true }
    #expect(targets(after: standby, Self.stackTask(on: 2) { $0.state = .stopping }) == [])
  }

  @Test mutating func anUnreadyLocalTaskCanReceiveTrafficOnlyWhileItsContainerExists() throws {
    #expect(targets(after: Self.stackTask(on: 0) { $0.isRunning = true }) == [])
    router.setAttached([Self.address(0)])
    let route = router.takeUpdate()?.routes["s0"]
    #expect(route?.targets.map(\.address) == [Self.address(0)])
    #expect(route?.backends == [], "published ports wait for health")
    router.setAttached([])
    #expect(router.takeUpdate()?.routes["s0"]?.absent == ["t0"])
  }

  @Test mutating func theContainerOfAOneOffTaskComesAndGoesWithoutAChangeOfRules() throws {
    var rules = ClusterRules(Self.configuration)
    router.apply(Changes(updated: [Self.stackTask(on: 0) { $0.service = "t0" }]))
    _ = rules.apply(router.takeUpdate()!)
    #expect(rules.takeScript().text.contains("\(Self.address(0))"))
    for attached: Set in [[Self.address(0)], []] {
      router.setAttached(attached)
      _ = rules.apply(router.takeUpdate()!)
      #expect(rules.takeScript().text.isEmpty)
    }
  }

  private static let fixed = IPv4Address(bytes: [172, 28, 0, 2])

  private static func service(_ number: Int, at address: IPv4Address?, in network: String) -> NetworkRecord {
    let networks = [NetworkAttachment(name: network, address: address)]
    let virtualIP = range.virtualIPs[number + 1]
    return .service(ServiceRecord(id: ServiceID("s\(number)"), name: "s", virtualIP: virtualIP, networks: networks))
  }

  @Test mutating func aServicesStaticIPIsRoutedToTheNewTaskWhenTheOldTaskStops() {
    var rules = ClusterRules(Self.configuration)
    router.apply(Changes(updated: [Self.service(0, at: Self.fixed, in: "default"), Self.task(on: 0, of: 1)]))
    _ = rules.apply(router.takeUpdate()!)
    #expect(rules.takeScript().text.contains("net0_destinations { 172.28.0.2 : 10.79.0.1 }"), "refused without a task")
    router.apply(Changes(updated: [Self.task(on: 1), Self.task(on: 2, 2, .notReady)]))
    _ = rules.apply(router.takeUpdate()!)
    let script = rules.takeScript().text
    #expect(script.contains("net0_destinations { 172.28.0.2 : 10.72.2.2 }"))
    #expect(script.contains("net0_sources { 10.72.2.2 : 172.28.0.2, 10.72.3.2 : 172.28.0.2 }"))
    router.apply(Changes(updated: [Self.task(on: 1, 2, .stopping), Self.task(on: 2)]))
    let departed = rules.apply(router.takeUpdate()!)
    #expect(departed.contains { $0.virtualIP == Self.fixed && $0.backend == Self.address(1) })
    #expect(rules.takeScript().text.contains("net0_destinations { 172.28.0.2 : 10.72.3.2 }"))
  }

  @Test mutating func theLastBackendOfAServiceStaysInTheRouteUntilItHasFinishedDraining() {
    router.apply(Changes(updated: [Self.task(on: 1)]))
    router.observe(["n1": PeerHealth(serving: [], tasks: PeerTasks(draining: [Self.address(1)]))])
    #expect(backends() == [Self.address(1)])
    router.observe(["n1": PeerHealth(serving: [], tasks: PeerTasks())])
    #expect(backends() == [])
    router.observe(["n1": PeerHealth(serving: [])])
    #expect(backends() == [Self.address(1)], "the peer has not said yet what drains")
  }

  @Test mutating func aTaskThatTheManagerReportsAsServingGetsTrafficBeforeItsNodeConfirmsThat() {
    router.observe(["n1": PeerHealth(serving: [], tasks: PeerTasks())])
    #expect(targets(after: Self.task(on: 1)) == [Self.address(1)])
    router.observe(["n1": PeerHealth(serving: [Self.address(1, 9)], tasks: PeerTasks())])
    #expect(backends() == [])
  }

  @Test mutating func aReassignedAddressIsRemovedFromItsFormerService() throws {
    router.apply(Changes(updated: [Self.task(on: 1)]))
    for (owner, expected) in [("t1.2", [Self.address(1)]), ("other", [])] {
      let sent = MeshProbe(serving: [Self.address(1)], tasks: PeerTasks([Self.address(1): TaskID(owner)]))
      let probe = try #require(ProbePacket(ProbePacket(sequence: 1, probe: sent, size: 200).bytes[...])).probe
      router.observe(["n1": PeerHealth(serving: probe.serving, tasks: probe.tasks)])
      let route = router.takeUpdate()?.routes["s0"]
      #expect(route?.targets.map(\.address) == expected)
      #expect(route?.endpoints.map(\.address) == expected, "names and memberships follow from these")
    }
  }

  @Test mutating func aPeerIsDeclaredLostAfterFourConsecutiveTicksOfSilence() {
    router.apply(Changes(updated: [Self.task(on: 1)]))
    var loss = PeerLoss()
    let resets = [true, true, true, false, true, true, true, true, true, true].map { isSilent in
      _ = loss.tick()
      return loss.update(["n1": PeerHealth(isSilent: isSilent)], in: router).count
    }
    #expect(resets == [0, 0, 0, 0, 0, 0, 0, 0, 1, 0])
    router.observe(["n1": PeerHealth(isSilent: true)])
    router.setLost(loss.lost)
    let route = router.takeUpdate()?.routes["s0"]
    #expect(route?.backends == [] && route?.absent == ["t1.2"])
  }

  @Test mutating func anUnresponsivePeerIsDeclaredDeadAsSoonAsItsTasksAreRemoved() {
    router.apply(Changes(updated: [Self.task(on: 1), Self.task(on: 2)]))
    var loss = PeerLoss()
    #expect(loss.update(["n1": PeerHealth(isSilent: true)], in: router) == [])
    router.apply(Changes(removed: ["task/t1.2", "task/t2.2"]))
    #expect(loss.update([:], in: router) == [Self.range.blocks[1]])
    router.apply(Changes(removed: ["peer/n2"]))
    #expect(loss.update([:], in: router) == [Self.range.blocks[2]])
  }

  @Test mutating func onlyAllocatedAddressesAreRouted() {
    #expect(router.nodeRoutes?.subnets == Set(Self.range.blocks.prefix(3)))
    #expect(router.nodeRoutes?.virtualIPs.map(\.description) == ["10.79.0.1/32"])
    router.apply(Changes(updated: (1...NodeRoutes.maximumVirtualIPs).map(Self.service)))
    #expect(router.nodeRoutes?.virtualIPs == [Self.range.virtualIPs])
  }

  @Test mutating func aDeletedServicesVirtualIPRefusesTrafficUntilItIsReused() {
    var rules = ClusterRules(Self.configuration)
    router.apply(Changes(updated: [Self.task(on: 1)]))
    #expect(rules.apply(router.takeUpdate()!).map(\.backend) == [Self.range.virtualIPs[1]])
    _ = rules.takeScript()
    router.apply(Changes(removed: ["service/s0"]))
    _ = rules.apply(router.takeUpdate()!)
    #expect(rules.takeScript().text.contains("add element ip warren0.cluster idle { 10.79.0.1 }"))
    #expect(router.nodeRoutes?.virtualIPs.count == 1)
    router.apply(Changes(updated: [Self.service(0)]))
    _ = rules.apply(router.takeUpdate()!)
    #expect(rules.takeScript().text.contains("delete element ip warren0.cluster idle { 10.79.0.1 }"))
  }

  @Test mutating func `A deleted service's route is removed after a delay`() {
    let address = IPv4Subnet(address: Self.range.virtualIPs[1], prefixLength: 32)
    router.apply(Changes(removed: [Self.service(0).id]))
    let early = (1..<ServiceRouter.withdrawnTicks).map { _ in router.tick() }
    #expect(!early.contains(true) && router.nodeRoutes?.virtualIPs == [address])
    let hasChanged = router.tick()
    #expect(hasChanged && router.nodeRoutes?.virtualIPs == [])
    #expect(router.takeUpdate()?.withdrawn == [])
  }
}
