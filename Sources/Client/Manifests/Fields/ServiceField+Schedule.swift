import ClusterModel

extension ServiceField {
  /// The fields of a scheduled job, which are also keys of `x-warren` in a Compose file.
  static let schedule: [ServiceField] = [
    value("schedule", "cron", "Run as a job at these times, for example '0 3 * * *' or @daily; empty for none.") {
      if $0.isEmpty { return $0 }
      do throws(WarrenError) { _ = try CronExpression($0) } catch { throw ValueError(error.message) }
      return $0
    } set: { (spec, text: String) in
      spec.schedule = text.isEmpty ? nil : spec.schedule ?? JobSchedule(text)
      spec.schedule?.expression = text
    },
    value("time-zone", "zone", "Time zone of the schedule, for example Europe/Berlin (default: UTC).", parse: { $0 }) {
      try requireSchedule(of: $0, for: "time-zone")
      $0.schedule?.timeZone = $1
    },
    value("job-timeout", "duration", "Stop a job's run after this long (default: never).", parse: DurationText.parse) {
      try requireSchedule(of: $0, for: "job-timeout")
      $0.schedule?.timeout = $1
    },
  ]

  private static func requireSchedule(of spec: ServiceSpec, for field: String) throws {
    if spec.schedule == nil { throw FieldError { "\($0(field)) has no meaning without \($0("schedule")); add that" } }
  }
}
