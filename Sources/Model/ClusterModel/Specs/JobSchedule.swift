/// When a job runs.
package struct JobSchedule: Hashable, Sendable {
  /// See `CronExpression`.
  package var expression: String
  /// An IANA name; empty means UTC.
  package var timeZone = ""
  /// The time limit of each run, counted from the start of its process. Zero means no limit.
  package var timeout = Duration.zero

  package init(_ expression: String) { self.expression = expression }
}

extension ServiceSpec {
  /// Validates the schedule except its time zone, which the managers check against their own time zone database.
  func validateSchedule() throws(WarrenError) {
    guard let schedule else { return }
    _ = try CronExpression(schedule.expression)
    if schedule.timeout < .zero || schedule.timeout > .seconds(8760 * 3600) {
      throw .outOfRange("the job timeout", use: "0s for none, or at most 8760h")
    }
    try validateModeOfJob()
    if !task.container.options.preStart.isEmpty {
      throw .invalid(
        "job \(name) cannot have pre_start", "it only runs by its schedule", "put the steps in its command")
    }
    if !task.ports.isEmpty {
      throw .invalid("job \(name) cannot publish ports", "its runs get no traffic", "leave the ports out")
    }
  }

  package func validateModeOfJob() throws(WarrenError) {
    guard schedule != nil, mode.replicas.map({ $0 > 1 }) ?? true else { return }
    throw .invalid(
      "job \(name) cannot be global or have several replicas", "a schedule starts one task at a time",
      "use one replica")
  }
}
