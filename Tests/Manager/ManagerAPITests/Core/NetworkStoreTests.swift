import ClusterModel
import Orchestration
import Testing

@testable import ClusterStore
@testable import Dispatching
@testable import ManagerCore
@testable import ManagerTestKit

/// Tests of addresses, networks and what nodes are sent about them, in one transaction without a Raft log.
@Suite struct NetworkStoreTests {
  private var transaction: StoreTransaction
  private var view: StoreView { transaction.view }

  init() {
    var view = StoreView()
    view.set(Cluster(id: "c"))
    transaction = StoreTransaction(base: view)
  }

  private mutating func addNode(_ id: NodeID, _ role: ClusterNode.Role = .worker, routes: [String] = []) throws {
    var node =
      view.node(id) ?? ClusterNode(id: id, roles: [role, .worker], description: NodeDescription(hostname: id.rawValue))
    node.state = .ready
    node.description.underlay = Underlay(publicKey: Array(id.rawValue.utf8))
    node.description.underlay?.routes = try routes.map { try IPv4Subnet($0) }
    try transaction.put(node)
    try AddressRules.admitNodesToNetwork(in: &transaction)
  }

  @discardableResult
  private mutating func addService(_ name: String, replicas: Int = 1, _ change: (inout TaskSpec) -> Void = { _ in })
    throws -> ClusterService
  {
    var spec = APIFixture.spec(name, replicas: replicas)
    change(&spec.task)
    let service = try NetworkRules.newService(id: ServiceID(name), spec: spec, in: transaction.view)
    try NetworkRules.bindNetworks(of: spec, service: service.id, in: &transaction)
    try transaction.put(service)
    transaction = StoreTransaction(base: view)
    _ = try Reconciler(now: .epoch, newID: { .random() }, budget: TransactionBudget()).run(
      [service.id], placement: true, in: &transaction)
    _ = try AddressRules.assignAddresses(services: [service.id], in: &transaction)
    return service
  }

  /// A cluster that 0.1.0 stored has no range, and its nodes have reported no underlay.
  @Test mutating func aClusterWithoutARangeGetsOneAndItsExistingTasksGetAddresses() throws {
    try transaction.put(PlanFixture.node("w1"))
    try addService("web", replicas: 2)
    #expect(view.cluster?.range == nil && view.tasks.allSatisfy { $0.isPlaced && $0.address == nil })
    try addNode("m1", .manager)
    try addNode("w1")
    _ = try AddressRules.assignAddresses(services: ["web"], in: &transaction)
    #expect(view.cluster?.range != nil && view.tasks.allSatisfy { $0.address != nil })
    #expect(view.service("web")?.virtualIP != nil)
    #expect(view.node("m1")?.relayLane == 1 && view.node("w1")?.relayLane == nil)
  }

  @Test mutating func aNodeWhoseRoutesOverlapTheClusterSubnetGetsNoTaskThatNeedsANetwork() throws {
    try addNode("m1", .manager, routes: ["10.73.0.0/16"])
    #expect(view.cluster?.range?.description == "10.200.0.0/13")
    try addNode("w1", routes: ["10.201.0.0/24"])
    #expect(AddressRules.networkProblem(of: view.node("w1")!, in: view)?.contains("10.201.0.0/24 overlaps") == true)
    try NetworkRules.create(ClusterNetwork(id: "b", name: "back"), in: &transaction)
    try addService("db", replicas: 3) { $0.networks = [.init(name: "back")] }
    #expect(view.tasks.allSatisfy { $0.nodeID == "m1" })
    try addNode("w1")
    #expect(view.node("w1")?.blocks.count == 1)
  }

  @Test mutating func tasksGetUniqueAddressesAndANodeGetsASecondAddressBlockWhenNeeded() throws {
    try addNode("m1", .manager)
    try addService("web", replicas: 300)
    try addService("agent") { $0.network = .host }
    try addService("alone") { $0.network = .none }
    let blocks = try #require(view.node("m1")?.blocks)
    let addresses = Set(view.tasks(ofService: "web").compactMap(\.address))
    try #require(blocks.count == 2 && addresses.count == 300)
    #expect(
      addresses.allSatisfy { address in
        blocks.contains { $0.contains(address) } && (2...254).contains(address.rawValue & 255)
      })
    #expect(view.tasks(ofService: "agent").map(\.address) == [blocks[0].gateway])
    #expect(view.tasks(ofService: "alone").map(\.address) == [nil])
  }

  @Test mutating func twoTransactionsCannotTakeTheSameMeshPortOrVirtualIP() throws {
    try addNode("m1", .manager)
    var port = PublishedPort(hostPort: 80, containerPort: 80)
    port.isMesh = true
    let first = try addService("a", replicas: 0) { $0.ports = [port] }
    var samePort = ClusterService(id: "b", spec: first.spec)
    samePort.spec.name = "b"
    var sameAddress = ClusterService(id: "c", spec: APIFixture.spec("c"))
    sameAddress.virtualIP = first.virtualIP
    for late in [samePort, sameAddress] {
      var other = StoreTransaction(base: StoreView())
      try other.put(late)
      var applied = view
      #expect(throws: StoreRejection.self) { try applied.apply(other.command(at: .epoch), index: 9) }
    }
  }

  @Test mutating func aNodeReceivesOnlyItsOwnNetworksAndMeshPorts() throws {
    try addNode("m1", .manager)
    try NetworkRules.create(ClusterNetwork(id: "b", name: "Back"), in: &transaction)
    let db = try addService("db") { $0.networks = [.init(name: "BACK")] }
    let before = view.tasks(ofService: db.id)[0]
    var after = before
    after.status.state = .running
    try transaction.put(after)
    let change = NetworkChanges([.task(old: before, new: after)], in: view)
    #expect(change.filter(for: ["default"]).isEmpty)
    #expect(change.filter(for: ["back"]).updated == [.endpoint(TaskEndpoint(after)!)])
    #expect(NetworkChanges([.task(old: after, new: after)], in: view).isEmpty)
    try transaction.remove(after)
    let stale = NetworkChanges([.task(old: before, new: after)], in: view)
    #expect(stale.filter(for: ["back"]).removed == ["task/\(after.id)"], "the newest state counts")
  }

  @Test mutating func networksSurviveAStoreSnapshot() throws {
    try addNode("m1", .manager)
    try NetworkRules.create(ClusterNetwork(id: "b", name: "back"), in: &transaction)
    try addService("db") { ($0.networks, $0.networkAliases) = ([.init(name: "back", aliases: ["sql"])], ["pg"]) }
    #expect(try StoreView(snapshot: view.encodeSnapshot(), index: 0) == view)
  }

  @Test(arguments: [
    ("172.28.0.2", 1, "service dns has it"), ("10.72.9.9", 1, "range 10.72.0.0/13"), ("192.0.2.1", 1, "node m1 has it"),
    ("127.0.0.2", 1, "is reserved"), ("172.28.0.3", 2, "2 replicas cannot share it"),
  ])
  mutating func aFixedAddressThatCannotWorkIsRefused(address: String, replicas: Int, words: String) throws {
    try addNode("m1", .manager)
    var node = view.node("m1")!
    node.description.underlay?.addresses = ["192.0.2.1"]
    try transaction.put(node)
    let dns = try addService("dns") { $0.networks = [.init(name: "default", address: IPv4Address("172.28.0.2"))] }
    try FixedAddressRules.check(of: dns, in: view)
    var other = ClusterService(id: "other", spec: APIFixture.spec("other", replicas: replicas))
    other.spec.task.networks = [.init(name: "default", address: IPv4Address(address))]
    let error = #expect(throws: WarrenError.self) { try FixedAddressRules.check(of: other, in: view) }
    #expect(error?.message.contains(words) == true)
  }

  @Test mutating func aServiceMayPublishTheMaximumNumberOfPortsAndNoOtherServiceCanTakeThem() throws {
    try addNode("m1", .manager)
    let ports = (0..<UInt16(TaskSpec.mostPorts)).map {
      PublishedPort(hostIP: "127.0.0.1", hostPort: 10000 + $0, containerPort: 10000 + $0, transport: .udp)
    }
    let service = try addService("media") { $0.ports = ports }
    try service.spec.validate()
    var task = service.spec.task
    task.ports.append(PublishedPort(hostPort: 1, containerPort: 1))
    #expect(throws: WarrenError.self) { try task.validate() }
    task.ports = [PublishedPort(hostPort: 15000, containerPort: 1, transport: .udp)]
    task.ports[0].isMesh = true
    let error = #expect(throws: WarrenError.self) {
      try NetworkRules.bindNetworks(of: ServiceSpec(name: "other", task: task), service: "other", in: &transaction)
    }
    #expect(error?.message.contains("taken by service media") == true)
  }
}
