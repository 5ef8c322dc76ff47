import ClusterModel
import Testing

@testable import Worker

@Suite struct EndedRunTests {
  @Test(arguments: [true, false]) func aOneOffCommandKeepsItsFilesUntilItIsForgotten(isRemovedAfterwards: Bool) {
    let spec = TaskSpec(container: ContainerSpec(image: "app:1"))
    var run = TaskRun()
    run.isRemovedAfterwards = isRemovedAfterwards
    var task = ClusterTask(
      id: "t", run, of: ClusterService(id: "s", spec: ServiceSpec(name: "app", task: spec)), at: .epoch)
    task.status.state = .assigned
    var machine = TaskMachine(record: TaskRecord(assigned: task), boot: .unknown)
    task.desiredState = .shutdown
    let events: [TaskMachine.Event] = [
      .begin(nil), .created(CreatedContainer(address: "")), .started(pid: 7),
      .exited(ClusterModel.ExitStatus(code: 0, reason: "", at: .epoch)), .removed(), .assigned(task),
    ]
    let actions = events.flatMap { machine.handle($0, now: .epoch) }
    #expect(!actions.contains(.removeFiles) && machine.container.task.retainsFiles == !isRemovedAfterwards)
    let last = machine.handle(.forgotten, now: .epoch)
    #expect(last == (isRemovedAfterwards ? [.forget] : [.removeFiles, .forget]))
  }
}
