import ClusterModel
import Orchestration
import Testing

@testable import ClusterStore
@testable import ManagerTestKit
@testable import Stacks

/// Which nodes yield a port, and when they must not.
struct PortYieldTests {
  private var nodes = [node("m1", [.manager, .worker]), node("m2", [.manager]), node("w1", [.worker])]

  private static func node(_ id: NodeID, _ roles: Set<ClusterNode.Role>) -> ClusterNode {
    var node = ClusterNode(id: id, roles: roles, description: NodeDescription(hostname: "\(id)"))
    node.state = .ready
    node.description.underlay = Underlay(publicKey: [])
    if roles.contains(.worker) { node.description.ownPorts = [.metrics, .mesh] }
    if roles.count == 2 { node.description.ownPorts += [.api, .raft] }
    if roles.contains(.manager) {
      node.apiAddress = "\(id):8080"
      node.raftAddress = "\(id):7946"
    }
    return node
  }

  private func plan(_ own: OwnPort, isMesh: Bool) throws -> YieldPlan {
    var transaction = StoreTransaction(base: StoreView())
    for node in nodes { try transaction.put(node) }
    var task = TaskSpec(container: ContainerSpec(image: "web"))
    task.ports = [PublishedPort(hostPort: own.port, containerPort: 80, transport: own.transport)]
    task.ports[0].isMesh = isMesh
    return YieldPlan(for: [ServiceSpec(name: "web", task: task)], in: transaction.view, now: .epoch)
  }

  private func refusal(
    _ own: OwnPort, blocked: Set<NodeID> = [], silent: Set<NodeID> = [], excusesSilence: Bool = false
  ) async -> String? {
    let survey = PortSurvey(nodes: nodes) { node, probes in
      if silent.contains(node.id) { throw CancellationError() }
      return blocked.contains(node.id) ? probes : []
    }
    do { try await survey.require([PortProbe(own, of: nodes[0])], excusesSilence: excusesSilence) } catch {
      return error.message
    }
    return nil
  }

  @Test func workersStopUsingAWarrenPortWhenAServicePublishesItOnTheRoutingMesh() throws {
    #expect(try plan(.api, isMesh: true).probes == [PortProbe(node: "m1", host: "m1", port: .api)])
    let mesh = try plan(.mesh, isMesh: true)
    #expect(mesh.probes.map(\.node) == ["m1", "w1"])
    #expect(mesh.findings.map(\.kind) == [.portYielded])
  }

  @Test func aServiceCanTakeTheMetricsPortWithoutAReachabilityCheck() throws {
    let plan = try plan(.metrics, isMesh: true)
    #expect(plan.probes.isEmpty && plan.findings.count == 1)
  }

  @Test mutating func aManagerGivesUpItsPortToAServiceOnlyIfNoWorkerCanRunTheService() throws {
    #expect(try plan(.api, isMesh: false).findings.isEmpty)
    nodes[2].availability = .drain
    #expect(try plan(.api, isMesh: false).probes.map(\.node) == ["m1"])
  }

  @Test mutating func aNodeKeepsItsFallbackPortsAndThePortsThatTheUserSet() {
    #expect([OwnPort.api, .raft, .metrics, .mesh].allSatisfy { nodes.keeper(of: $0.firstListener) == nil })
    #expect(nodes.keeper(of: OwnPort.api.secondListener)?.id == "m1")
    nodes[0].description.ownPorts.removeAll { $0 == .api }
    #expect(nodes.keeper(of: OwnPort.api.firstListener)?.id == "m1")
  }

  @Test mutating func aServiceCannotTakeAClusterPortWhileAnyNodeRunsAnOldRelease() async throws {
    nodes[2].description.featureLevel = .outdated
    nodes[2].availability = .drain
    #expect(await refusal(.api, excusesSilence: true)?.contains("node w1 runs a release older") == true)
    nodes[2].state = .down
    #expect(await refusal(.api)?.contains("node w1 runs a release older") == true)
    #expect(await refusal(.api, excusesSilence: true) == nil)
  }

  @Test func freeingAWarrenPortForAServiceFailsAndNamesTheFallbackPortIfThatPortIsUnreachable() async {
    #expect(await refusal(.api) == nil)
    #expect(await refusal(.api, blocked: ["w1", "m2"])?.contains("from m2, w1; open 24781/tcp on m1") == true)
    #expect(await refusal(.mesh, blocked: ["w1"])?.contains("open 24784/udp on m1") == true)
    #expect(await refusal(.mesh, blocked: ["m1"])?.contains("another program on m1") == true)
  }

  @Test func theFallbackRaftPortMustBeReachableFromManagersButNotFromWorkers() async {
    #expect(await refusal(.raft, blocked: ["w1"]) == nil)
    #expect(await refusal(.raft, blocked: ["m2"])?.contains("24782/tcp") == true)
  }

  @Test func anUnresponsiveNodeBlocksSwitchingToAFallbackPortForADeployButNotForAFailover() async {
    #expect(await refusal(.api, silent: ["w1"])?.contains("start or remove w1") == true)
    #expect(await refusal(.api, silent: ["w1"], excusesSilence: true) == nil)
    #expect(await refusal(.api, blocked: ["m2"], silent: ["w1"], excusesSilence: true) != nil)
  }
}
