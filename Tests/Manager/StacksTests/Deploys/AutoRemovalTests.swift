import ClusterModel
import Testing

@testable import ClusterStore
@testable import ManagerTestKit
@testable import Stacks

/// The removal of the services of `docker run --rm -d`.
@Suite struct AutoRemovalTests {
  /// The fixture's worker completes a task without a restart policy at once, and keeps the others running.
  @Test(arguments: [(true, RestartPolicy.Condition.none, true), (true, .any, false), (false, .none, false)])
  func onlyAnExitedServiceMarkedForAutoRemovalIsDeleted(
    isMarked: Bool, restart: RestartPolicy.Condition, isDeleted: Bool
  ) throws {
    var fixture = try StackFixture()
    let spec = StackFixture.service("once") {
      $0.task.restart.condition = restart
      $0.task.container.mounts = [Mount(kind: .volume, target: "/data")]
      if isMarked { $0.labels[ServiceSpec.autoRemoveLabel] = "true" }
    }
    try fixture.cluster.update { _ = try ServiceCreation.createService(id: "s1", spec: spec, in: &$0) }
    try fixture.settle()
    try fixture.cluster.update { try AutoRemoval.removeIfExited("s1", now: .epoch, in: &$0) }
    try fixture.settle()
    #expect((fixture.view.service("s1") == nil) == isDeleted)
    #expect(fixture.view.volumes.map(\.disposal) == [isDeleted ? .trash : nil])
  }
}
