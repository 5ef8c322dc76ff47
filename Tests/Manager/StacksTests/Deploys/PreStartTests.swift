import ClusterModel
import Testing

@testable import ClusterStore
@testable import ManagerTestKit
@testable import Stacks

/// The steps of `pre_start` run once for a new or changed service, before its first task.
@Suite struct PreStartTests {
  private var fixture: StackFixture

  init() throws { fixture = try StackFixture() }

  private static func release(
    _ number: Int, steps: [String] = ["first", "second"], _ edit: (inout ServiceSpec) -> Void = { _ in }
  ) -> StackFixture.File {
    let web = StackFixture.service("web", image: "web:\(number)") {
      $0.task.container.options.preStart = steps.map { image in
        var step = LifecycleHook(command: [])
        step.image = image
        return step
      }
      edit(&$0)
    }
    return StackFixture.File(services: [web], volumes: ["data"])
  }

  private static func withData(_ spec: inout ServiceSpec) {
    spec.task.container.mounts = [Mount(kind: .volume, source: "data", target: "/data")]
  }

  private func failures() throws -> [String] {
    let now = fixture.cluster.now
    return DeployVerdict(
      of: [try fixture.service("web").id], in: fixture.view, since: now, now: now, waitsForNodes: false
    )
    .failures.map(\.message)
  }

  @Test(arguments: [ServiceSpec.Mode.replicated(replicas: 1), .global])
  mutating func theStepsRunInTurnForANewOrChangedServiceButNotForARollback(mode: ServiceSpec.Mode) throws {
    for number in [1, 1, 2] { try fixture.deploy(Self.release(number) { $0.mode = mode }) }
    try fixture.rollBack()
    #expect(fixture.started == ["first", "second", "web:1", "first", "second", "web:2", "web:1"])
  }

  @Test mutating func scalingAndReplacingATaskRunNoStep() throws {
    try fixture.deploy(Self.release(1))
    try fixture.deploy(Self.release(1) { $0.mode = .replicated(replicas: 2) })
    let task = try #require(try fixture.runningTasks(of: "web").first)
    try fixture.cluster.report(task, TaskStatus(state: .shutdown), from: "n1")
    try fixture.cluster.advance(.seconds(60))
    try fixture.settle()
    #expect(fixture.started == ["first", "second", "web:1", "web:1", "web:1"])
  }

  @Test mutating func aFailedStepKeepsTheServiceFromStartingUntilADeployRepeatsAllSteps() throws {
    let broken = Self.release(1, steps: ["first", "second-broken", "third"])
    try fixture.deploy(broken)
    #expect(try failures().first?.contains("pre_start[1] failed") == true)
    try fixture.deploy(broken)
    try fixture.deploy(Self.release(2))
    #expect(fixture.started == ["first", "second-broken", "first", "second-broken", "first", "second", "web:2"])
  }

  @Test mutating func aFailedStepRollsTheUpdateBackIfThePolicySaysSo() throws {
    for (number, step) in [(1, "step"), (2, "step-broken")] {
      try fixture.deploy(
        Self.release(number, steps: [step]) {
          Self.withData(&$0)
          $0.update.failureAction = .rollback
        })
    }
    #expect(fixture.started == ["step", "web:1", "step-broken", "web:1"])
    let rollout = try #require(try fixture.service("web").rollout)
    #expect(rollout.isRolledBackByFailure && rollout.message.contains("pre_start[0] failed"))
  }

  @Test(arguments: [true, false])
  mutating func aStepHasTheServicesDataOnlyOnceItsWriterHasStopped(hasData: Bool) throws {
    try fixture.deploy(Self.release(1) { if hasData { Self.withData(&$0) } })
    try fixture.deploy(Self.release(2, steps: ["step-broken"]) { if hasData { Self.withData(&$0) } })
    #expect(try fixture.runningImages(of: "web") == (hasData ? [] : ["web:1"]))
    let step = try #require(fixture.view.currentStep(of: try fixture.service("web")))
    #expect(step.volumes.map(\.name) == (hasData ? ["data"] : []))
    try fixture.rollBack()
    #expect(try fixture.runningImages(of: "web") == ["web:1"] && !fixture.started.contains("web:2"))
  }
}
