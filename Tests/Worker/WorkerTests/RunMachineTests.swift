import ClusterModel
import Testing

@testable import Worker

/// The task machine's rules for a run. The run's service has a policy that would restart an ordinary task.
@Suite struct RunMachineTests {
  private let start = Timestamp(seconds: 1_000_000)
  private let boot = BootID(rawValue: "1")

  private func task(isAttached: Bool = false) -> ClusterTask {
    var run = TaskRun()
    run.isAttached = isAttached
    run.timeout = .seconds(60)
    let spec = ServiceSpec(name: "web", task: TaskSpec(container: ContainerSpec(image: "web")))
    var task = ClusterTask(id: "t", run, of: ClusterService(id: "s", spec: spec), at: start)
    task.status.state = .assigned
    return task
  }

  private func starting(isAttached: Bool = false) -> TaskMachine {
    var machine = TaskMachine(record: TaskRecord(assigned: task(isAttached: isAttached)), boot: boot)
    _ = machine.handle(.begin(nil), now: start)
    _ = machine.handle(.created(CreatedContainer(address: "")), now: start)
    return machine
  }

  private func fails(_ machine: TaskMachine, after event: TaskMachine.Event) -> Bool {
    var machine = machine
    let actions = [event, .removed(), .timer].flatMap { machine.handle($0, now: start) }
    return !actions.contains(.create) && machine.record.status.state == .failed
  }

  @Test func aOneOffTaskFailsRatherThanRestartIfItMayAlreadyHaveStarted() {
    #expect(fails(starting(), after: .interrupted(message: "containerd is away")))
    #expect(fails(TaskMachine(record: starting().record, boot: BootID(rawValue: "2")), after: .begin(nil)))
    var unjournaled = task()
    unjournaled.status.state = .running
    #expect(fails(TaskMachine(record: TaskRecord(assigned: unjournaled), boot: boot), after: .begin(nil)))
  }

  @Test func aRunThatTimesOutFailsWhateverItsExitStatus() {
    var machine = starting()
    #expect(machine.handle(.started(pid: 7), now: start).contains(.wait(.seconds(60))))
    #expect(machine.handle(.timer, now: start).contains(.stop))
    #expect(fails(machine, after: .stopped(ExitStatus(code: 0, reason: "exited", at: start))))
  }

  @Test(arguments: [true, false]) func aRestartedWorkerStopsAOneOffRunOnlyIfAClientWasAttached(isAttached: Bool) {
    var machine = TaskMachine(record: starting(isAttached: isAttached).record, boot: boot)
    let actions = machine.handle(.begin(.running(pid: 7, address: "")), now: start + .seconds(20))
    #expect(actions.last == (isAttached ? .stop : .wait(.seconds(40))))
  }
}
