import ClusterModel
import Testing

@testable import Worker

@Suite struct ContainerWarningTests {
  private let now = Timestamp(seconds: 1_000_000)
  private var machine: TaskMachine

  init() {
    let spec = TaskSpec(container: ContainerSpec(image: "web"))
    var task = ClusterTask(id: "t", serviceID: "s", serviceName: "web", slot: 1, revision: 1, spec: spec)
    task.status = TaskStatus(state: .assigned)
    machine = TaskMachine(record: TaskRecord(assigned: task), boot: BootID(rawValue: "1"))
    var created = CreatedContainer(address: "")
    created.warnings = [ResourceControl.memory.warning]
    send(.begin(nil), .created(created), .started(pid: 7))
  }

  private mutating func send(_ events: TaskMachine.Event...) {
    for event in events { _ = machine.handle(event, now: now) }
  }

  @Test mutating func aContainersWarningsEndWithItAndOtherWarningsRemain() {
    send(.warning(TaskStatus.noLogDriverWarning), .warning("refused"))
    #expect(
      machine.record.status.warnings == [ResourceControl.memory.warning, TaskStatus.noLogDriverWarning, "refused"])
    send(.exited(ExitStatus(code: 1, reason: "", at: now)), .removed(), .timer, .created(CreatedContainer(address: "")))
    #expect(machine.record.status.warnings == ["refused"])
  }

  @Test mutating func otherWarningsCannotHideADeadLogDriver() {
    for number in 0..<20 { send(.warning("refused \(number)")) }
    send(.warning(TaskStatus.noLogDriverWarning))
    #expect(machine.record.status.bounded.warnings.contains(TaskStatus.noLogDriverWarning))
    #expect(machine.record.status.warnings.contains(ResourceControl.memory.warning))
  }
}
