import ClusterModel

extension RandomModel {
  mutating func schedule() -> JobSchedule {
    var value = JobSchedule(text())
    value.timeZone = text()
    value.timeout = duration()
    return value
  }

  mutating func scheduleState() -> ScheduleState {
    var value = ScheduleState()
    value.nextRunAt = optional { $0.time() }
    value.basis = text()
    value.since = time()
    let ends = [time(), time()].sorted()
    value.used = [ends[0]...ends[1]]
    return value
  }

  mutating func run() -> TaskRun {
    var value = TaskRun()
    value.isJob = bool()
    value.scheduledAt = optional { $0.time() }
    value.isAttached = bool()
    value.isOnlyContainer = bool()
    value.step = count()
    value.isRemovedAfterwards = bool()
    value.timeout = duration()
    value.preferredNode = optional { NodeID("n" + $0.text()) }
    return value
  }
}
