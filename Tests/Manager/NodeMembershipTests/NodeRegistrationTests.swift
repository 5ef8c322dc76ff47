import ClusterModel
import Testing

@testable import NodeMembership

@Suite struct NodeRegistrationTests {
  private static func node(_ roles: Set<ClusterNode.Role>) -> ClusterNode {
    ClusterNode(id: "n1", roles: roles, description: NodeDescription(hostname: "n1"))
  }

  /// A worker that could claim the manager role would get a manager's certificate at its next renewal.
  @Test func aWorkerCannotMakeItselfAManagerByRegistering() {
    #expect(NodeRegistration.arrived(Self.node([.manager, .worker]), stored: Self.node([.worker])).roles == [.worker])
  }

  @Test func aRegisteringManagerKeepsItsRoleAndMayAlsoBecomeAWorker() {
    #expect(
      NodeRegistration.arrived(Self.node([.worker]), stored: Self.node([.manager, .worker])).roles == [
        .manager, .worker,
      ])
    #expect(
      NodeRegistration.arrived(Self.node([.manager, .worker]), stored: Self.node([.manager])).roles == [
        .manager, .worker,
      ])
  }

  @Test func reregisteringANodeKeepsItsStoredDrainStateAndKeys() {
    var stored = Self.node([.worker])
    (stored.availability, stored.drainDeadline, stored.keys) = (.drain, Timestamp(seconds: 9), ["k"])
    var announced = Self.node([.worker])
    announced.keys = ["another"]
    let node = NodeRegistration.arrived(announced, stored: stored)
    #expect(
      node.availability == .drain && node.drainDeadline == Timestamp(seconds: 9) && node.keys == ["k"]
        && node.state == .ready)
  }
}
