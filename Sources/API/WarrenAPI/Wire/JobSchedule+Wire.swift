import ClusterModel
import WarrenProto

extension JobSchedule {
  init(wire: Warren_V1_JobSchedule) {
    self.init(wire.expression)
    timeZone = wire.timeZone
    timeout = Duration(wire: wire.timeout)
  }

  var wire: Warren_V1_JobSchedule {
    .with {
      $0.expression = expression
      $0.timeZone = timeZone
      if timeout != .zero { $0.timeout = timeout.wire }
    }
  }
}

extension ScheduleState {
  init(wire: Warren_V1_ScheduleState) {
    self.init()
    if wire.hasNextRunAt { nextRunAt = Timestamp(wire: wire.nextRunAt) }
    basis = wire.basis
    since = Timestamp(wire: wire.since)
    used = wire.used.map { span in
      let first = Timestamp(wire: span.first)
      return first...max(first, Timestamp(wire: span.last))
    }
  }

  var wire: Warren_V1_ScheduleState {
    var message = Warren_V1_ScheduleState()
    if let nextRunAt { message.nextRunAt = nextRunAt.wire }
    message.basis = basis
    message.since = since.wire
    message.used = used.map { span in
      .with {
        $0.first = span.lowerBound.wire
        $0.last = span.upperBound.wire
      }
    }
    return message
  }
}
