import ClusterModel
import Testing

@testable import AccessControl
@testable import ClusterStore
@testable import ManagerTestKit

@Suite struct DiskAdmissionTests {
  private let store = ClusterStore(now: { .epoch })
  private let log: InstantLog

  init() async throws {
    log = InstantLog(store: store)
    let task = TaskSpec(container: ContainerSpec(image: "web"))
    let spec = ServiceSpec(name: "web", mode: .replicated(replicas: 2), task: task)
    try await store.update { try $0.put(ClusterService(id: "s", spec: spec)) }
  }

  /// - Parameter disks: whether each manager's disk is full. The first manager serves the call.
  private func isAccepted(disks: [Bool], _ change: (inout ClusterService) -> Void) async throws -> Bool {
    try await store.update { transaction in
      for (index, isFull) in disks.enumerated() {
        let id = NodeID("m\(index)")
        var node =
          transaction.view.node(id) ?? ClusterNode(id: id, roles: [.manager], description: .init(hostname: "h"))
        node.faults = NodeFaults()
        node.faults?.isDiskFull = isFull
        try transaction.put(node)
      }
    }
    var transaction = StoreTransaction(base: store.view)
    var service = try #require(store.view.service("s"))
    change(&service)
    try transaction.put(service)
    return (try? DiskAdmission(node: "m0") { disks[0] }.review(transaction)) != nil
  }

  @Test func aManagerWithAFullDiskAcceptsOnlyChangesThatStopOrDelete() async throws {
    #expect(try await isAccepted(disks: [true]) { $0.request(.stop) })
    #expect(try await isAccepted(disks: [true]) { $0.deleting = true })
    #expect(try await isAccepted(disks: [true]) { $0.spec.mode = .replicated(replicas: 0) })
    #expect(try await !isAccepted(disks: [true]) { $0.spec.mode = .replicated(replicas: 3) })
    #expect(try await !isAccepted(disks: [true]) { $0.spec.task.container.image = "web:2" })
  }

  @Test func changesAreAcceptedWhileAMajorityOfTheManagersHasDiskSpace() async throws {
    #expect(try await isAccepted(disks: [true, false, false]) { $0.spec.task.container.image = "web:2" })
    #expect(try await !isAccepted(disks: [false, true, true]) { $0.spec.task.container.image = "web:2" })
  }
}
