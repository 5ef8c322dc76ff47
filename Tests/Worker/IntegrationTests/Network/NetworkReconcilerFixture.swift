import ClusterModel
import Foundation
import HostNetwork
import Logging
import TestKit
import WorkerTestKit

@testable import Worker

/// A node that is alone in its cluster network, with real namespaces, rules and resolver, but no containers.
struct NetworkReconcilerFixture: Sendable {
  let test: TestNetwork
  let range: ClusterRange
  let clock = ManualClock()
  /// The interval of the reconciler's periodic work. Nil turns it off, which keeps the clock free of sleepers.
  var upkeepInterval: Duration?

  var filesDirectory: String { "\(test.node.configuration.stateDirectory)/tasks" }
  var virtualIP: IPv4Address { range.virtualIPs[1] }
  var hostPort: Int { 18600 + test.number }

  static func with(_ number: Int, _ body: (NetworkReconcilerFixture) async throws -> Void) async throws {
    try await TestNetwork.with(number) { test in
      let node = NetworkReconcilerFixture(test: test, range: try ClusterRange("10.252.\(number % 16 * 16).0/20"))
      defer { for ending in ["names", "json"] { unlink(test.node.configuration.runPath(ending)) } }
      try FileManager.default.createDirectory(atPath: "/run/warren", withIntermediateDirectories: true)
      let outcome: Result<Void, any Error>
      do { outcome = .success(try await body(node)) } catch { outcome = .failure(error) }
      // A daemon that starts without containers ends the resolver.
      try await node.life(journal: node.state([])) { _ in }
      try outcome.get()
    }
  }

  /// Runs `body` with the reconciler of a daemon that has started with this journal and found these containers.
  func life(
    journal: Assignment, running: [AdoptedContainer] = [], _ body: (NetworkReconciler) async throws -> Void
  ) async throws {
    let reconciler = reconciler()
    await reconciler.take(journal)
    let work = Task { await reconciler.run() }
    let outcome: Result<Void, any Error>
    do {
      _ = try await reconciler.restore(running)
      try await reconciler.sweep { WantedContainers(containers: Set(running.map(\.container.id)), tasks: []) }
      outcome = .success(try await body(reconciler))
    } catch { outcome = .failure(error) }
    work.cancel()
    await work.value
    try outcome.get()
  }

  private func reconciler() -> NetworkReconciler {
    let logger = TemporaryContainerd.silence
    let layout = test.node.configuration
    let network = NodeNetwork(configuration: layout, logger: logger)
    let key = [UInt8](repeating: 1, count: 32)
    let mesh = Mesh.Settings(
      device: layout.links.mesh, privateKey: key, endpointsFile: "\(layout.stateDirectory)/peers")
    let resolver = ResolverSupervisor(
      program: BuiltProgram.path("warren"), path: layout.runPath("names"), servers: [], logger: logger)
    let routing = ClusterRouting(
      node: "n1", publicKey: key, network: network, mesh: Mesh(mesh, logger: logger), resolver: resolver,
      logger: logger)
    var configuration = NetworkReconciler.Configuration(node: "n1", filesDirectory: filesDirectory)
    configuration.namesInterval = upkeepInterval
    configuration.firewallInterval = upkeepInterval
    configuration.upkeepInterval = upkeepInterval
    return NetworkReconciler(configuration, network: network, cluster: routing, clock: clock, logger: logger)
  }

  /// A container of the service `name`. The containers of `web` publish `hostPort`.
  func container(_ name: String, host: Int) -> TaskContainer {
    var spec = TaskSpec(container: ContainerSpec(image: name))
    if name == "web" { spec.ports = [PublishedPort(hostPort: UInt16(hostPort), containerPort: 80)] }
    var task = ClusterTask(
      id: TaskID(name), serviceID: ServiceID(name), serviceName: name, slot: 1, revision: 1, spec: spec)
    task.nodeID = "n1"
    task.address = range.blocks[0][host]
    task.status.address = range.blocks[0][host].description
    return TaskContainer(task: task, attempt: 0)
  }

  /// The node's view with these containers, and with the service `web` at `virtualIP`.
  func state(_ containers: [TaskContainer]) -> Assignment {
    let key = [UInt8](repeating: 1, count: 32)
    let peer = MeshPeer(id: "n1", publicKey: key, port: 1, hosts: [], blocks: [range.blocks[0]], relayLane: nil)
    let networks = [NetworkAttachment(name: ClusterNetwork.default.name)]
    var state = Assignment()
    state.network.updated = [
      .range(range), .service(ServiceRecord(id: "web", name: "web", virtualIP: virtualIP, networks: networks)),
    ]
    if let peer { state.network.updated.append(.peer(peer)) }
    state.network.updated += containers.compactMap { TaskEndpoint($0.task) }.map(NetworkRecord.endpoint)
    return state
  }

  /// The name of the server that the container `client` reaches at the virtual IP; empty for none.
  func askVirtualIP() async throws -> String {
    let answer = try await TestNetwork.ask(virtualIP.description, 80, from: "\(test.bridge)-client-0", patience: 2)
    return String(answer.prefix { $0 != " " })
  }

  /// The name of the server that answers at the published port; empty for none.
  func askPort() async throws -> String {
    String(try await TestNetwork.ask("127.0.0.1", hostPort, patience: 2).prefix { $0 != " " })
  }

  /// What the container `client` resolves the name to.
  func resolve(_ name: String) async throws -> String {
    try await TestNetwork.shell("ip netns exec \(test.bridge)-client-0 busybox nslookup -type=a \(name) 127.0.0.11")
  }
}
