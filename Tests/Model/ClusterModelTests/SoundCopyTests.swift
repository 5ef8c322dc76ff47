import ClusterModel
import Testing

@Suite struct SoundCopyTests {
  private let now = Timestamp(seconds: 10_000)

  /// Copy 0 is sound, and each further one is made in the given state.
  @Test(
    arguments: [
      ([.healthy, .failing, .failing], 1), ([.starting, .starting, .failing], 0), ([.failing, .atRest, .starting], 0),
      ([.failing, .healthy], nil), ([.starting], nil), ([.starting, .atRest, .failing], 2),
    ] as [([WriterHealth], Int?)])
  func theCopyBeforeAFailureIsTheWayBack(states: [WriterHealth], expected: Int?) {
    var sound = SoundCopy<Int>()
    for (previous, state) in states.enumerated() { sound.commit(after: sound.kept ?? previous, while: state) }
    #expect(sound.wayBack == expected)
  }

  @Test func dataWhoseWriterHasAlwaysFailedHasNoSoundCopy() {
    var sound = SoundCopy<Int>()
    for previous in [nil, 1, 2] { sound.commit(after: previous, while: .failing) }
    #expect(sound.kept == nil)
  }

  private func task(_ state: TaskState, for seconds: Int = 1, after cause: ClusterModel.ExitStatus.Cause? = nil)
    -> ClusterTask
  {
    let spec = TaskSpec(container: ContainerSpec(image: "db"))
    var task = ClusterTask(id: .random(), serviceID: "db", serviceName: "db", slot: 1, revision: 1, spec: spec)
    task.volumes = [VolumeBinding(ClusterVolume(id: "v", name: "rows"), at: "/rows", pins: true)]
    task.status = TaskStatus(state: state, since: now + .seconds(-seconds))
    task.status.lastExit = cause.map { .init(code: 1, cause: $0, reason: "", at: task.status.since) }
    return task
  }

  private func health(_ tasks: ClusterTask...) -> WriterHealth { lastHealth(tasks) }

  /// The looks are five minutes apart, and end now.
  private func lastHealth(_ looks: [ClusterTask]...) -> WriterHealth {
    let volumes = [ClusterVolume(id: "v", name: "rows")]
    let plan = StandbyPlan(group: StandbyGroup(id: "g", primary: "n1"), volumes: volumes, key: [])
    var watch = WriterWatch()
    return looks.enumerated().reduce(.atRest) { _, look in
      watch.look(at: plan, among: look.element, now: now + .seconds(300 * (look.offset + 1 - looks.count)))
    }
  }

  @Test func aFailureOutlastsAStopAndAShortRun() {
    let crash = [task(.waiting, for: 5000, after: .exited)]
    var stopped = task(.waiting, after: .stoppedOnRequest)
    stopped.status.isStopped = true
    #expect(health(stopped) == .atRest)
    #expect(lastHealth(crash, [stopped]) == .failing && lastHealth(crash, []) == .failing)
    let up = [task(.running, for: 5000)]
    #expect(lastHealth(crash, [], [], [], up) == .failing)
    #expect(lastHealth(crash, [], up, up) == .healthy && lastHealth(crash, up, up, [stopped]) == .atRest)
  }

  @Test func aWriterWithoutACheckStartsForOneInterval() {
    #expect(health(task(.running, for: 59)) == .starting && health(task(.running, for: 60)) == .healthy)
    var checked = task(.running)
    checked.status.health = TaskHealth(state: .healthy, isReady: true)
    #expect(health(checked) == .healthy)
  }

  @Test func aWriterFailsFromItsCrashUntilItHasRecovered() {
    #expect(health() == .atRest && health(task(.shutdown, after: .exited)) == .atRest)
    #expect(health(task(.waiting, after: .exited)) == .failing && health(task(.running, after: .exited)) == .failing)
    #expect(health(task(.running, for: 599, after: .exited)) == .failing)
    #expect(health(task(.running, for: 600, after: .exited)) == .healthy)
    #expect(health(task(.preparing, after: .lostWithMachine)) == .starting)
    #expect(health(task(.failed, for: 30, after: .exited), task(.preparing)) == .failing)
    #expect(health(task(.failed, for: 610, after: .exited), task(.running, for: 600)) == .healthy)
    var unhealthy = task(.running, for: 60)
    unhealthy.status.health = TaskHealth(state: .unhealthy, isReady: false)
    #expect(health(unhealthy) == .failing)
    unhealthy.spec.container.mounts = [Mount(kind: .volume, source: "rows", target: "/rows", readOnly: true)]
    #expect(health(unhealthy) == .atRest)
  }
}
