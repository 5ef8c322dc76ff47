import ClusterModel
import Testing

@Suite struct RequiredFeatureLevelTests {
  /// A template that needs the level of 0.4.0, which is above that of runs, schedules and backups.
  private var spec: ServiceSpec {
    var task = TaskSpec(container: ContainerSpec(image: "web"))
    task.container.options.logDriver = .journald
    return ServiceSpec(name: "web", task: task)
  }

  @Test func aPlainServiceNeedsNoFeatureLevel() {
    #expect(ServiceSpec(name: "web", task: TaskSpec(container: .init(image: "web"))).requiredFeatureLevel == .base)
  }

  @Test func backupsAndSchedulesDoNotLowerTheRequiredFeatureLevel() {
    var spec = spec
    spec.schedule = JobSchedule("0 3 * * *")
    #expect(spec.requiredFeatureLevel == .verification)
    spec.backups["/data"] = BackupPolicy(.copy)
    #expect(spec.requiredFeatureLevel == .verification)
    spec.task.container.options.logDriver = nil
    #expect(spec.requiredFeatureLevel == .safeguards)
  }

  @Test func aOneOffTaskRequiresTheHigherOfTheFeatureLevelsForOneOffRunsAndForItsSpec() {
    var run = ClusterTask(id: "t", TaskRun(), of: ClusterService(id: "s", spec: spec), at: .epoch)
    #expect(run.requiredFeatureLevel == .verification)
    run.spec.container.options.logDriver = nil
    #expect(run.requiredFeatureLevel == .commands)
  }
}
