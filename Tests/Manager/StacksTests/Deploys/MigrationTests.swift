import ClusterModel
import Testing

@testable import ClusterStore
@testable import ManagerTestKit

/// The new version of an application never starts before the migration that it was deployed with has completed.
@Suite struct MigrationTests {
  enum Dependant: CaseIterable {
    case rolling, blueGreen, canary, global, scaledUp, scaledToZero
  }

  private var fixture: StackFixture

  init() throws { fixture = try StackFixture() }

  private static func release(
    _ number: Int, isBroken: Bool = false, onFailure: UpdatePolicy.FailureAction = .pause, _ kind: Dependant = .rolling
  ) -> StackFixture.File {
    let job = StackFixture.service("migrate", image: "migrate:\(number)\(isBroken ? "-broken" : "")") {
      $0.task.restart.condition = .none
      $0.update.failureAction = onFailure
    }
    let web = StackFixture.service("web", image: "web:\(number)") {
      $0.startsAfter = ["migrate"]
      $0.startsAfterCompletion = ["migrate"]
      switch kind {
      case .rolling: break
      case .blueGreen: $0.update.strategy = .blueGreen(keep: .zero)
      case .canary: $0.update.strategy = .canary(weights: [50])
      case .global: $0.mode = .global
      case .scaledUp: $0.mode = .replicated(replicas: number)
      case .scaledToZero: $0.mode = .replicated(replicas: number == 1 ? 1 : 0)
      }
    }
    return StackFixture.File(services: [job, web])
  }

  private mutating func failSecondRelease() throws {
    try fixture.deploy(Self.release(1))
    try fixture.deploy(Self.release(2, isBroken: true))
  }

  private var hasStartedSecondRelease: Bool { fixture.started.contains("web:2") }

  @Test(arguments: Dependant.allCases, [UpdatePolicy.FailureAction.pause, .rollback])
  mutating func rollingBackAMigrationDoesNotUpdateItsDependants(_ kind: Dependant, _ action: UpdatePolicy.FailureAction)
    throws
  {
    try fixture.deploy(Self.release(1, kind))
    try fixture.deploy(Self.release(2, isBroken: true, onFailure: action, kind))
    if action == .pause { try fixture.rollBackService("migrate") }
    if kind == .scaledToZero { try fixture.update("web") { $0.mode = .replicated(replicas: 1) } }
    #expect(try fixture.runningTasks(of: "migrate").map(\.status.state) == [.complete])
    #expect(try fixture.runningImages(of: "web") == ["web:1"] && !hasStartedSecondRelease)

    try fixture.deploy(Self.release(2, kind == .scaledToZero ? .rolling : kind))
    #expect(hasStartedSecondRelease, "a repaired migration releases it")
    #expect(try fixture.service("web").awaitedJobs.isEmpty)
  }

  @Test mutating func aStackRollbackAfterFailedMigrationsLeavesRunningTasksAlone() throws {
    try failSecondRelease()
    let tasks = try fixture.runningTasks(of: "web").map(\.id)
    try fixture.deploy(Self.release(3, isBroken: true))
    try fixture.rollBack()
    #expect(try fixture.runningTasks(of: "web").map(\.id) == tasks && !fixture.service("web").isRolling)
    #expect(try fixture.runningImages(of: "migrate") == ["migrate:1"], "it skips the deploy that never served")
    try fixture.rollBack(to: 2)
    #expect(!hasStartedSecondRelease)
  }

  @Test mutating func updatingAServiceDoesNotStartItsNewVersionWhileItsMigrationJobHasFailed() throws {
    try failSecondRelease()
    try fixture.rollBackService("migrate")
    try fixture.update("web") { $0.task.container.env = ["A=1"] }
    try fixture.update("web", force: true)
    try fixture.rollBackService("web")
    try fixture.rollBackService("web")
    try fixture.update("web") { $0.mode = .replicated(replicas: 2) }
    try fixture.update("web") { $0.task.container.env = ["A=2"] }
    try fixture.update("web") { $0.mode = .replicated(replicas: 3) }
    #expect(try fixture.runningTasks(of: "web").count == 3 && !hasStartedSecondRelease)
  }

  @Test mutating func rerunningThePreviousMigrationJobDoesNotStartTheDependentServicesNewVersion() throws {
    try failSecondRelease()
    try fixture.update("migrate") { $0.task.container.image = "migrate:1" }
    try fixture.update("migrate", force: true)
    try fixture.update("migrate") { $0.task.container.env = ["A=1"] }
    #expect(try fixture.runningTasks(of: "migrate").map(\.status.state) == [.complete] && !hasStartedSecondRelease)
  }

  @Test mutating func manuallyFixingAFailedMigrationJobStartsTheDependentServicesNewVersion() throws {
    try failSecondRelease()
    try fixture.update("migrate", force: true)
    #expect(!hasStartedSecondRelease)
    try fixture.update("migrate") { $0.task.container.image = "migrate:2" }
    #expect(try fixture.runningImages(of: "web") == ["web:2"])
  }

  @Test mutating func scalingDownOrDeletingAFailedMigrationJobDoesNotStartTheNewVersion() throws {
    try failSecondRelease()
    try fixture.update("migrate") { $0.mode = .replicated(replicas: 0) }
    var job = try fixture.service("migrate")
    job.deleting = true
    try fixture.cluster.update { try $0.put(job) }
    try fixture.settle()
    #expect(fixture.view.service(named: "migrate") == nil && !hasStartedSecondRelease)
    try fixture.deploy(Self.release(2))
    #expect(hasStartedSecondRelease)
  }

  @Test mutating func aFailedMigrationAlsoHoldsBackIndirectDependants() throws {
    func release(_ number: Int, isBroken: Bool) -> StackFixture.File {
      var file = Self.release(number, isBroken: isBroken)
      file.services.append(StackFixture.service("worker", image: "worker:\(number)") { $0.startsAfter = ["web"] })
      return file
    }
    try fixture.deploy(release(1, isBroken: false))
    try fixture.deploy(release(2, isBroken: true))
    #expect(!fixture.started.contains("worker:2"))
    try fixture.deploy(release(2, isBroken: false))
    #expect(fixture.started.contains("worker:2"))
  }

  @Test mutating func aRollbackDoesNotStartAVersionWhoseMigrationNeverSucceeded() throws {
    try fixture.deploy(Self.release(2, isBroken: true))
    try fixture.deploy(Self.release(3))
    #expect(throws: WarrenError.self) { try fixture.rollBack() }
    try fixture.rollBack(to: 1)
    #expect(!hasStartedSecondRelease)
  }

  @Test mutating func undoingARollbackRunsTheMigrationFirst() throws {
    try fixture.deploy(Self.release(1))
    try fixture.deploy(Self.release(2))
    try fixture.rollBack()
    try fixture.rollBack()
    #expect(fixture.started.suffix(2) == ["migrate:2", "web:2"])
  }

  @Test mutating func deletingAStackDoesNotStartAVersionThatAwaitsItsMigration() throws {
    try failSecondRelease()
    try fixture.delete()
    #expect(fixture.view.services.isEmpty && !hasStartedSecondRelease)
  }
}
