import ClusterModel
import Testing

@testable import ClusterDNS

@Suite struct ZoneTests {
  private var zone = Zone()

  private static func address(_ last: UInt8) -> IPv4Address { IPv4Address(bytes: [10, 72, 1, last]) }

  private static func service(
    _ name: String, _ last: UInt8, in networks: [NetworkAttachment], tasks: [(last: UInt8, slot: String, rank: Int)]
  )
    -> ZoneService
  {
    var service = ZoneService()
    (service.name, service.virtualIP, service.networks) = (name, address(last), networks)
    service.tasks = tasks.map {
      var task = ZoneService.Task(
        address: address($0.last), label: $0.slot, hostname: "\(name)-\($0.slot)", networks: networks.map(\.name))
      (task.rank, task.isBackend, task.isInternal) = ($0.rank, $0.rank == 3, name == "db")
      return task
    }
    return service
  }

  init() throws {
    zone.range = try IPv4Subnet("10.72.0.0/13")
    let both = [NetworkAttachment(name: "front", aliases: ["api.example.com"]), NetworkAttachment(name: "back")]
    zone.set("a", to: Self.service("app", 100, in: both, tasks: [(2, "1", 3), (3, "1", 2), (4, "2", 2)]))
    zone.set("d", to: Self.service("db", 101, in: [.init(name: "back")], tasks: [(5, "edge.example.com", 3)]))
    zone.set("p", to: Self.service("proxy", 102, in: [.init(name: "front")], tasks: [(6, "1", 3)]))
  }

  private func ask(_ name: String, type: UInt16 = 1, from last: UInt8) -> Zone.Answer {
    zone.answer(name, type: type, from: Self.address(last))
  }
  private func only(_ last: UInt8) -> Zone.Answer { .records([.address(Self.address(last))]) }

  @Test func dnsResolvesTheNamesOfServicesTasksAndIndividualReplicas() {
    #expect(ask("app", from: 6) == only(100))
    #expect(ask("app.warren.internal", from: 6) == only(100))
    #expect(ask("app", type: 28, from: 6) == .records([]))
    #expect(ask("tasks.app", from: 6) == only(2), "only tasks that serve")
    #expect(ask("app.1", from: 6) == only(2), "of two in a slot, the one that serves")
    #expect(ask("app.2", from: 6) == only(4), "ready or not")
    #expect(ask("app-2", from: 6) == only(4))
    #expect(ask("db.edge.example.com", from: 2) == only(5))
    #expect(ask("app.3.warren.internal", from: 6) == .noSuchName)
  }

  @Test func anAliasResolvesOnlyInItsNetwork() {
    #expect(ask("api.example.com", from: 6) == only(100))
    #expect(ask("api.example.com", from: 5) == .blocked)
  }

  @Test(arguments: ["db", "tasks.db", "db.edge.example.com", "db-edge.example.com"])
  func aServiceNameResolvesOnlyForTasksInASharedNetwork(_ name: String) {
    #expect(ask(name, from: 6) == .forward)
    #expect(ask("\(name).warren.internal", from: 6) == .noSuchName)
  }

  /// The types are NS, SOA, TXT and CAA.
  @Test(arguments: [UInt16(2), 6, 16, 257]) mutating func nsAndTXTQueriesForAnAliasAreForwardedUpstream(type: UInt16) {
    #expect(ask("api.example.com", type: type, from: 6) == .forward)
    #expect(ask("api.example.com", type: 28, from: 6) == .records([]))
    for name in ["app", "tasks.app", "api.example.com.warren.internal"] {
      #expect(ask(name, type: type, from: 6) == .records([]))
    }
    zone.set("b", to: Self.service("blog", 104, in: [.init(name: "back", aliases: ["example.com"])], tasks: []))
    #expect(ask("example.com", type: type, from: 5) == .records([]), "an internal task has no way out")
  }

  @Test func dnsQueriesAreForwardedUpstreamIfTheTaskHasCustomDNSServers() {
    #expect(zone.answer("example.org", type: 1, from: Self.address(5), hasOwnServers: true) == .forward)
  }

  @Test func aReverseDNSLookupResolvesOnlyTasksAndServicesThatShareANetworkWithTheCaller() {
    #expect(ask("4.1.72.10.in-addr.arpa", type: 12, from: 6) == .records([.pointer("app.2.warren.internal")]))
    #expect(ask("101.1.72.10.in-addr.arpa", type: 12, from: 2) == .records([.pointer("db.warren.internal")]))
    #expect(ask("101.1.72.10.in-addr.arpa", type: 12, from: 6) == .noSuchName)
    #expect(ask("1.2.0.192.in-addr.arpa", type: 12, from: 6) == .forward)
  }

  @Test mutating func aRemovedServiceLosesAllItsNames() {
    zone.set("a", to: nil)
    for name in ["app", "api.example.com", "app-1"] { #expect(ask(name, from: 6) == .forward) }
  }

  private static var stackService: ZoneService {
    let networks = [NetworkAttachment(name: "front", aliases: ["web"]), NetworkAttachment(name: "back")]
    var web = service("shop_web", 103, in: networks, tasks: [(7, "1", 2), (8, "1", 3)])
    for index in web.tasks.indices {
      web.tasks[index].isInStack = true
      web.tasks[index].ownAddress = web.tasks[index].address
    }
    return web
  }

  @Test(arguments: ["web", "shop_web", "web.warren.internal", "shop_web-1", "web.1"])
  mutating func aTaskInAStackResolvesItsOwnServiceNameToItself(_ name: String) {
    zone.set("w", to: Self.stackService)
    #expect(ask(name, from: 7) == only(7))
    #expect(ask("web", from: 6) == only(103))
    #expect(ask("app", from: 2) == only(100), "outside a stack the name stays the virtual IP")
  }

  @Test mutating func composeContainerNamesAndNetworkQualifiedNamesResolveInAStack() {
    zone.set("w", to: Self.stackService)
    for name in ["shop-web-1", "shop_web_1"] { #expect(ask(name, from: 6) == only(8)) }
    #expect(ask("db.back", from: 7) == only(101))
    #expect(ask("db.front", from: 7) == .forward)
    #expect(ask("db.back", from: 2) == .forward, "outside a stack")
  }

  @Test mutating func roundRobinDNSPutsTheCallersOwnAddressFirst() {
    var web = Self.stackService
    web.isRoundRobin = true
    zone.set("w", to: web)
    for _ in 0..<20 {
      #expect(ask("web", from: 7) == .records([.address(Self.address(7)), .address(Self.address(8))]))
    }
  }

  @Test mutating func aServiceWithAStaticIPInANetworkResolvesToThatIPOnlyInsideTheNetwork() {
    let fixed = IPv4Address(bytes: [172, 28, 0, 2])
    var web = Self.stackService
    web.networks[0].address = fixed
    zone.set("w", to: web)
    #expect(ask("shop_web", from: 6) == .records([.address(fixed)]))
    #expect(ask("shop_web", from: 5) == only(103))
    #expect(ask("2.0.28.172.in-addr.arpa", type: 12, from: 6) == .records([.pointer("shop_web.warren.internal")]))
    #expect(ask("2.0.28.172.in-addr.arpa", type: 12, from: 5) == .blocked)
  }
}
