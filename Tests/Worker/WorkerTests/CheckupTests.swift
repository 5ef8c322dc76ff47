import ClusterModel
import TestKit
import Testing

@testable import Worker

/// How health checks reach their verdicts, and how the task machine acts on them.
struct CheckupTests {
  private let start = Timestamp(seconds: 1_000_000)
  private let well = ProbeOutcome(isSuccess: true, output: "")
  private func unwell(_ words: String = "HTTP 503") -> ProbeOutcome { ProbeOutcome(isSuccess: false, output: words) }

  private func check(_ change: (inout HealthCheck) -> Void = { _ in }) -> HealthCheck {
    var check = HealthCheck(.http(port: 80, path: "/"))
    change(&check)
    return check
  }

  private func task(_ change: (inout TaskSpec) -> Void) -> ClusterTask {
    var spec = TaskSpec(container: ContainerSpec(image: "web"))
    change(&spec)
    var task = ClusterTask(id: "t", serviceID: "s", serviceName: "web", slot: 1, revision: 1, spec: spec)
    task.status = TaskStatus(state: .assigned)
    return task
  }

  /// Returns a machine whose container has just started, and the actions that led there.
  private func running(imageCheck: HealthCheck? = nil, _ change: (inout TaskSpec) -> Void) -> (
    TaskMachine, [TaskMachine.Action]
  ) {
    var machine = TaskMachine(record: TaskRecord(assigned: task(change)), boot: BootID(rawValue: "1"))
    _ = machine.handle(.begin(nil), now: start)
    let made = machine.handle(.created(CreatedContainer(address: "10.0.0.2", imageCheck: imageCheck)), now: start)
    let started = machine.handle(.started(pid: 7), now: start)
    return (machine, made + started)
  }

  private func at(_ seconds: Double) -> Timestamp { start + .milliseconds(Int64(seconds * 1000)) }

  @Test func identicalReadinessAndLivenessChecksShareOneProbe() {
    let shared = check { $0.retries = 1 }
    var (machine, begun) = running {
      $0.readiness = shared
      $0.liveness = shared
      $0.liveness?.waitsForFirstSuccess = true
    }
    let probes = begun.filter { if case .probe = $0 { true } else { false } }
    #expect(probes == [.probe(.readiness, shared, after: .zero)])

    #expect(!machine.handle(.probed(.readiness, attempt: 0, unwell()), now: at(11)).contains(.stop))
    _ = machine.handle(.probed(.readiness, attempt: 0, well), now: at(12))
    #expect(machine.record.status.health == TaskHealth(state: .healthy, isReady: true))
    #expect(machine.handle(.probed(.readiness, attempt: 0, unwell()), now: at(22)).contains(.stop))
  }

  @Test func aCheckThatCouldNotStartNeverRestartsTheContainer() {
    var (machine, _) = running { $0.liveness = check { $0.retries = 1 } }
    _ = machine.handle(.probed(.liveness, attempt: 0, well), now: at(1))
    var outcome = unwell("could not start: no space left on device")
    outcome.hasStarted = false
    for second in [11.0, 21, 31] {
      #expect(!machine.handle(.probed(.liveness, attempt: 0, outcome), now: at(second)).contains(.stop))
    }
    #expect(machine.record.status.health?.output == outcome.output)
    #expect(machine.handle(.probed(.liveness, attempt: 0, unwell()), now: at(41)).contains(.stop))
  }

  @Test func aTaskIsPublishedOnlyWhileItIsReady() {
    let readiness = check()
    var (machine, begun) = running { $0.readiness = readiness }
    #expect(begun.contains(.start(isPublished: false)))
    #expect(begun.contains(.probe(.readiness, readiness, after: .zero)))
    #expect(machine.record.status.health == TaskHealth(state: .starting, isReady: false) && !machine.record.status.isUp)

    #expect(
      machine.handle(.probed(.readiness, attempt: 0, unwell()), now: at(1)).last
        == .probe(.readiness, readiness, after: .seconds(1)))
    let ready = machine.handle(.probed(.readiness, attempt: 0, well), now: at(2))
    #expect(
      ready.prefix(2) == [.save, .publish(true)] && ready.last == .probe(.readiness, readiness, after: .seconds(10)))
    #expect(machine.record.status.isUp && machine.record.status.since == start)

    for second in [12, 22] as [Double] {
      #expect(!machine.handle(.probed(.readiness, attempt: 0, unwell()), now: at(second)).contains(.publish(false)))
    }
    #expect(machine.handle(.probed(.readiness, attempt: 0, unwell()), now: at(32)).contains(.publish(false)))
    #expect(machine.record.status.health == TaskHealth(state: .unhealthy, isReady: false, output: "HTTP 503"))
    #expect(machine.phase == .running(since: start), "it is not restarted for that")
    #expect(
      machine.handle(.probed(.readiness, attempt: 0, well), now: at(42)).contains(.publish(true)),
      "one success is enough")
  }

  @Test func aTaskThatIsHeldOutOfServiceCanBecomeReadyButReceivesNoTraffic() {
    var (machine, begun) = running { $0.readiness = check() }
    var told = machine.container.task
    told.isStandby = true
    #expect(
      machine.handle(.assigned(told), now: at(1)) == [.save, .report(machine.record.status)]
        && machine.record.status.isStandby)
    #expect(machine.handle(.assigned(told), now: at(1)) == [], "told again")
    let ready = machine.handle(.probed(.readiness, attempt: 0, well), now: at(2))
    #expect(
      machine.record.status.isUp && !machine.record.status.isServing
        && !ready.contains { if case .publish = $0 { true } else { false } })
    told.isStandby = false
    #expect(machine.handle(.assigned(told), now: at(3)) == [.save, .publish(true), .report(machine.record.status)])
    #expect(machine.record.status.isServing)
    told.isStandby = true
    #expect(machine.handle(.assigned(told), now: at(4)).contains(.publish(false)))
    begun = machine.handle(.probed(.readiness, attempt: 0, unwell()), now: at(5))
    #expect(!begun.contains(.publish(false)), "it is in none")
  }

  @Test func aTaskThatIsHeldOutOfServiceReceivesNoTrafficEvenIfItHasNoReadinessCheck() {
    var standby = task { _ in }
    standby.isStandby = true
    var machine = TaskMachine(record: TaskRecord(assigned: standby), boot: BootID(rawValue: "1"))
    _ = machine.handle(.begin(nil), now: start)
    let made = machine.handle(.created(CreatedContainer(address: "10.0.0.2")), now: start)
    #expect(made.last == .start(isPublished: false) && machine.record.status.isStandby)
    standby.isStandby = false
    #expect(machine.handle(.assigned(standby), now: start) == [], "while it starts nothing can be led to it")
    #expect(machine.handle(.started(pid: 7), now: start).contains(.publish(true)) && machine.record.status.isServing)
    // The task stays out of service after a restart of the worker.
    standby.isStandby = true
    _ = machine.handle(.assigned(standby), now: start)
    var next = TaskMachine(record: machine.record, boot: BootID(rawValue: "1"))
    let adopted = next.handle(.begin(.running(pid: 7, address: "10.0.0.2")), now: at(1))
    #expect(!adopted.contains(.publish(true)) && next.record.status.isStandby)
  }

  @Test func aTasksStatusIncludesItsLastLogLinesAfterAFailedProbeOrACrash() {
    var (machine, _) = running { $0.readiness = check() }
    var failure = unwell()
    failure.lastLines = ["cannot reach the database"]
    _ = machine.handle(.probed(.readiness, attempt: 0, failure), now: at(1))
    #expect(machine.record.status.health?.lastLines == ["cannot reach the database"])
    failure.lastLines = ["more"]
    #expect(
      machine.handle(.probed(.readiness, attempt: 0, failure), now: at(60)).count == 1, "a log that goes on is no news")
    _ = machine.handle(.probed(.readiness, attempt: 0, well), now: at(61))
    #expect(machine.record.status.health?.lastLines == [])
    _ = machine.handle(.exited(ExitStatus(code: 3, reason: "exited with 3", at: at(62))), now: at(62))
    _ = machine.handle(.removed(lastLines: ["bye"]), now: at(62))
    #expect(machine.record.status.state == .waiting && machine.record.status.lastExit?.lastLines == ["bye"])
  }

  @Test func theLastLogLinesAreNotKeptAfterASuccessfulCompletion() {
    var (machine, _) = running { $0.restart.condition = .onFailure }
    _ = machine.handle(.exited(ExitStatus(code: 0, reason: "exited with 0", at: at(62))), now: at(62))
    _ = machine.handle(.removed(lastLines: ["bye"]), now: at(62))
    #expect(machine.record.status.state == .complete && machine.record.status.lastExit?.lastLines == [])
  }

  @Test func anUnhealthyContainerIsStoppedAndRestartedAsFailed() {
    let liveness = check { ($0.retries, $0.interval) = (2, .seconds(5)) }
    var (machine, begun) = running { spec in
      spec.liveness = liveness
      spec.restart.condition = .onFailure
    }
    #expect(begun.contains(.start(isPublished: true)) && machine.record.status.isUp)
    _ = machine.handle(.probed(.liveness, attempt: 0, well), now: at(1))
    _ = machine.handle(.probed(.liveness, attempt: 0, unwell()), now: at(6))
    let stopped = machine.handle(.probed(.liveness, attempt: 0, unwell("no answer within 3s")), now: at(11))
    #expect(stopped.first == .save && stopped.last == .stop)
    #expect(machine.record.status.message == "unhealthy: no answer within 3s")
    // The container exits with 0, and is restarted nevertheless.
    #expect(
      machine.handle(.stopped(ExitStatus(code: 0, reason: "exited", at: at(12))), now: at(12)) == [.save, .remove])
    #expect(machine.record.status.lastExit?.reason == "unhealthy: no answer within 3s")
    let next = machine.handle(.removed(), now: at(12))
    #expect(next.contains(.wait(.seconds(1))) && machine.record.attempt == 1)
    #expect(machine.handle(.probed(.liveness, attempt: 0, unwell()), now: at(13)).isEmpty, "of the attempt before")
  }

  @Test func probeFailuresInTheStartPeriodDoNotCount() throws {
    let liveness = check {
      ($0.startPeriod, $0.interval, $0.startInterval, $0.retries) = (.seconds(30), .seconds(5), .seconds(1), 3)
    }
    var checkup = try #require(Checkup(of: task { $0.liveness = liveness }, startedAt: start))
    for second in 0..<45 { checkup.take(unwell(), of: .liveness, now: at(Double(second))) }
    #expect(
      checkup.isDead == nil && checkup.pause(.liveness) == .seconds(1),
      "two of three that count, however often it is asked")
    checkup.take(unwell(), of: .liveness, now: at(45))
    #expect(checkup.isDead == "HTTP 503")

    var early = try #require(Checkup(of: task { $0.liveness = liveness }, startedAt: start))
    early.take(well, of: .liveness, now: at(1))
    #expect(early.pause(.liveness) == .seconds(5))
    for second in 2..<5 as Range<Int> { early.take(unwell(), of: .liveness, now: at(Double(second))) }
    #expect(early.isDead != nil, "after the first success every failure counts")
  }

  @Test func aClockJumpDoesNotEndTheStartPeriod() throws {
    let liveness = check {
      ($0.startPeriod, $0.interval, $0.startInterval, $0.retries) = (.seconds(30), .seconds(5), .seconds(1), 1)
    }
    for jump in [7200, -7200] as [Double] {
      var checkup = try #require(Checkup(of: task { $0.liveness = liveness }, startedAt: start))
      for second in 0..<34 { checkup.take(unwell(), of: .liveness, now: at(Double(second) + (second < 10 ? 0 : jump))) }
      #expect(checkup.isDead == nil, "\(jump)")
      for second in 34..<40 { checkup.take(unwell(), of: .liveness, now: at(Double(second) + jump)) }
      #expect(checkup.isDead != nil, "\(jump)")
    }
  }

  @Test(arguments: [Checkup.Role.liveness, .image])
  func aComposeOrImageHealthCheckRestartsAContainerOnlyAfterPassingOnce(_ role: Checkup.Role) {
    var (machine, _) = running(imageCheck: check()) {
      if role == .liveness { $0.liveness = check { $0.waitsForFirstSuccess = true } }
    }
    for second in 1...90 {
      #expect(!machine.handle(.probed(role, attempt: 0, unwell()), now: at(Double(second))).contains(.stop))
    }
    #expect(machine.record.status.health?.state == .unhealthy)
    _ = machine.handle(.probed(role, attempt: 0, well), now: at(91))
    let later = [101.0, 111, 121].flatMap { machine.handle(.probed(role, attempt: 0, unwell()), now: at($0)) }
    #expect(later.last == .stop)
  }

  @Test func aServicesHealthTimingsOverrideTheImagesTimings() {
    var timings = HealthTimings()
    timings.retries = 9
    let begun = running(imageCheck: check()) { $0.imageCheckTimings = timings }.1
    #expect(begun.contains(.probe(.image, check { $0.retries = 9 }, after: .zero)))
  }

  @Test func theImageHealthCheckDecidesReadinessAndLivenessUnlessOverridden() {
    let image = check { $0.probe = .exec(["true"]) }
    var (machine, begun) = running(imageCheck: image) { _ in }
    #expect(begun.contains(.start(isPublished: false)) && begun.contains(.probe(.image, image, after: .zero)))
    #expect(machine.handle(.probed(.image, attempt: 0, well), now: at(1)).contains(.publish(true)))
    for second in [11, 21] as [Double] { _ = machine.handle(.probed(.image, attempt: 0, unwell()), now: at(second)) }
    #expect(machine.handle(.probed(.image, attempt: 0, unwell()), now: at(31)).last == .stop)

    #expect(running(imageCheck: image) { $0.ignoresImageHealth = true }.0.record.status.health == nil)
    let own = running(imageCheck: image) { $0.liveness = check() }
    #expect(own.1.contains(.start(isPublished: true)) && !own.1.contains(.probe(.image, image, after: .zero)))
  }

  @Test func aProbeThatCouldNotRunIsNotAFailure() {
    let liveness = check { $0.retries = 1 }
    var (machine, _) = running { $0.liveness = liveness }
    for second in 0..<100 {
      #expect(
        machine.handle(.probed(.liveness, attempt: 0, nil), now: at(Double(second))) == [
          .probe(.liveness, liveness, after: .seconds(1))
        ])
    }
  }

  @Test func reportsOfChangingProbeOutputAreRateLimited() {
    var (machine, _) = running { $0.readiness = check() }
    var reports = 0
    for step in 0..<60 {
      let actions = machine.handle(.probed(.readiness, attempt: 0, unwell("try \(step)")), now: at(Double(step) / 2))
      reports += actions.count { if case .report = $0 { true } else { false } }
    }
    #expect((5...12).contains(reports))
  }

  @Test func aWorkerRestartKeepsAReadyTaskPublished() {
    let readiness = check()
    var (machine, _) = running { $0.readiness = readiness }
    _ = machine.handle(.probed(.readiness, attempt: 0, well), now: at(1))
    var next = TaskMachine(record: machine.record, boot: BootID(rawValue: "1"))
    let adopted = next.handle(.begin(.running(pid: 7, address: "10.0.0.2")), now: at(5))
    #expect(
      adopted.contains(.publish(true)) && adopted.contains(.probe(.readiness, readiness, after: .zero))
        && next.record.status.isUp)
    #expect(
      !next.handle(.probed(.readiness, attempt: 0, unwell()), now: at(6)).contains(.publish(false)),
      "as many failures as before")
  }

  @Test func aWorkerRestartResumesTheStopOfAnUnhealthyContainer() {
    var (machine, _) = running { spec in
      spec.liveness = check { ($0.retries, $0.interval) = (1, .seconds(1)) }
      spec.restart.condition = .onFailure
    }
    _ = machine.handle(.probed(.liveness, attempt: 0, unwell("stuck")), now: at(2))
    var next = TaskMachine(record: machine.record, boot: BootID(rawValue: "1"))
    #expect(next.handle(.begin(.running(pid: 7, address: "10.0.0.2")), now: at(5)).last == .stop)
    next = TaskMachine(record: machine.record, boot: BootID(rawValue: "1"))
    _ = next.handle(.begin(.exited(ExitStatus(code: 0, reason: "exited", at: at(3)))), now: at(5))
    #expect(
      next.record.status.lastExit?.reason == "unhealthy: stuck"
        && next.record.next == .restart(after: .seconds(1), message: "unhealthy: stuck"))
    #expect(machine.record.stopCause == .unhealthy && next.record.status.lastExit?.cause == .unhealthy)
    // The journal of an older release has only the message.
    var older = machine.record
    older.stopCause = nil
    next = TaskMachine(record: older, boot: BootID(rawValue: "1"))
    _ = next.handle(.begin(.exited(ExitStatus(code: 0, reason: "exited", at: at(3)))), now: at(5))
    #expect(next.record.status.lastExit?.cause == .unhealthy)
  }
}
