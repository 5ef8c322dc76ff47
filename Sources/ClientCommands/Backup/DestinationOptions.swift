import ArgumentParser
import ClusterModel
import WarrenAPI
import WarrenProto

/// The settings that `backup add` and `backup update` share.
struct DestinationOptions: ParsableArguments {
  @Option(help: ArgumentHelp("When to back up (default: '0 3 * * *').", valueName: "cron")) var schedule: String?
  @Option(help: ArgumentHelp("Time zone of the schedule, such as Europe/Berlin (default: UTC).", valueName: "zone"))
  var timeZone: String?
  @Option(help: "How many hourly, daily, weekly, monthly and yearly snapshots to keep (default: 7d,4w,6m).")
  var keep: String?
  @Option(help: ArgumentHelp("Cover only this stack's data, and the cluster's state.", valueName: "name"))
  var stack: String?
  @Option(durationHelp: "Longest time for which writers are frozen (default: 5s).")
  var maxFreeze: Duration?

  var request: Warren_V1_PutBackupDestinationRequest {
    .with {
      if let schedule { $0.schedule = schedule }
      if let timeZone { $0.timeZone = timeZone }
      if let keep { $0.keep = keep }
      if let stack { $0.stack = stack }
      if let maxFreeze { $0.maxFreeze = maxFreeze.wire }
    }
  }
}
