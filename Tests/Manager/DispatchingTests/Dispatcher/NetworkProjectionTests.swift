import ClusterModel
import TestKit
import Testing

@testable import ClusterStore
@testable import Dispatching
@testable import Ingress
@testable import ManagerTestKit

@Suite struct NetworkProjectionTests {
  private static let services = ["web", "api", "db", "cache", IngressProxy.service]

  private static func randomSpec(using random: inout SeededGenerator) -> TaskSpec {
    var spec = TaskSpec(container: ContainerSpec(image: "nginx"))
    spec.networks = ["A", "b", "c", "d"].filter { _ in Int.random(in: 0..<4, using: &random) == 0 }.map {
      NetworkAttachment(name: $0)
    }
    if Int.random(in: 0..<8, using: &random) == 0 {
      spec.ports = [PublishedPort(hostPort: 80, containerPort: 80)]
      spec.ports[0].isMesh = true
    }
    return spec
  }

  private static func change(_ transaction: inout StoreTransaction, using random: inout SeededGenerator) throws {
    let name = services[.random(in: services.indices, using: &random)]
    var service = try #require(transaction.view.service(named: name))
    let existing = transaction.view.tasks.sorted(on: \.id).randomElement(using: &random)
    switch Int.random(in: 0..<5, using: &random) {
    case 0:
      service.spec.task.networks = randomSpec(using: &random).networks
      try transaction.put(service)
    case 1: if let existing { try transaction.remove(existing) }
    case 2:
      guard var task = existing, !task.status.state.isTerminal else { return }
      task.status.state = task.status.state == .running ? .shutdown : .running
      try transaction.put(task)
    default:
      var task = ClusterTask(
        id: .random(using: &random), serviceID: service.id, serviceName: service.spec.name, slot: 1, revision: 1,
        spec: randomSpec(using: &random))
      task.nodeID = Int.random(in: 0..<5, using: &random) == 0 ? "n1" : "n2"
      task.status.state = .assigned
      task.address = IPv4Address(rawValue: 0x0A48_0102)
      try transaction.put(task)
    }
  }

  /// Reads every object, where the projection uses the store's indexes.
  private static func expected(in view: StoreView, reach: IngressReach) -> Set<NetworkRecord> {
    let members =
      view.services.compactMap(ServiceRecord.init).map(NetworkRecord.service)
      + view.tasks.compactMap(TaskEndpoint.init).map(NetworkRecord.endpoint)
    let all = [.range(ClusterRange.defaults[0]), .internalNetwork("a")] + reach.records + members.map(reach.extend)
    let networks = NetworkProjection.networks(of: view.tasks(onNode: "n1"), reach: reach)
    return Set(all.filter { $0.isVisible(in: networks) })
  }

  @Test(arguments: UInt64(1)...20)
  func `A node has exactly the records of its networks after any changes`(seed: UInt64) async throws {
    var random = SeededGenerator(seed: seed)
    var view = StoreView()
    var cluster = Cluster(id: "c")
    cluster.range = ClusterRange.defaults[0]
    var network = ClusterNetwork(id: "a", name: "A")
    network.isInternal = true
    var setup = StoreTransaction(base: view)
    try setup.put(cluster)
    try setup.put(network)
    for (number, name) in Self.services.enumerated() {
      var service = ClusterService(id: ServiceID(name), spec: APIFixture.spec(name))
      service.virtualIP = IPv4Address(rawValue: UInt32(number + 1))
      try setup.put(service)
    }
    _ = try view.apply(setup.command(at: .epoch), index: 1)
    let published = PublishedService(try #require(view.service("web")), labels: nil, in: view)
    let reach = IngressReach([published], proxy: ServiceID(IngressProxy.service))

    let (stream, continuation) = WorkerSession.Stream.makeStream()
    var assignments = stream.makeAsyncIterator()
    var session = WorkerSession(number: 1, continuation: continuation, silence: { .zero }, openSecret: { _, _ in nil })
    session.networks = []
    session.reach = reach
    var records = NetworkProjection.records(visibleIn: [], reach: reach, in: view).indexed(by: \.id)
    for _ in 0..<40 {
      var transaction = StoreTransaction(base: view)
      for _ in 0..<2 { try Self.change(&transaction, using: &random) }
      let changes = try view.apply(transaction.command(at: .epoch), index: view.index + 1)
      session.send(
        NodeChanges(), shared: NetworkChanges(changes, in: view), catalog: Changes(), until: view.index, of: "n1",
        in: view)
      session.sendRemoval(of: ["end"])
      while let assignment = try await assignments.next(), assignment.tasks.removed != ["end"] {
        for id in assignment.network.removed { records[id] = nil }
        for record in assignment.network.updated { records[record.id] = record }
      }
      let expected = Self.expected(in: view, reach: reach)
      #expect(Set(records.values) == expected)
      #expect(Set(NetworkProjection.records(visibleIn: session.networks, reach: reach, in: view)) == expected)
    }
  }
}
