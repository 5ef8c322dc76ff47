import ArgumentParser
import ClusterModel
import Manifests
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
  @Option(
    help: ArgumentHelp(
      "Read all data back within this time, a part each day, or never (default: 30d). Cloud storage may charge for it.",
      valueName: "duration"),
    transform: Self.period)
  var verifyEvery: Duration?
  @Option(help: ArgumentHelp("When to run 'warren backup drill' for each stack (default: never).", valueName: "cron"))
  var drill: String?
  @Option(
    help: ArgumentHelp(
      "The most that a node's backups and checks transfer per second, such as 2MiB (default, or 0: no limit).",
      valueName: "size"),
    transform: ByteSize.parseRate)
  var bandwidth: Int64?

  var request: Warren_V1_PutBackupDestinationRequest {
    .with {
      if let schedule { $0.schedule = schedule }
      if let timeZone { $0.timeZone = timeZone }
      if let keep { $0.keep = keep }
      if let stack { $0.stack = stack }
      if let maxFreeze { $0.maxFreeze = maxFreeze.wire }
      if let verifyEvery { $0.verifyEvery = verifyEvery.wire }
      if let drill { $0.drillSchedule = drill == "never" ? "" : drill }
      if let bandwidth { $0.bandwidth = bandwidth }
    }
  }

  /// Parses `--verify-every`. It requires a unit, since "30" would mean verifying all backup data every 30 seconds.
  private static func period(_ text: String) throws -> Duration {
    if text == "never" { return .zero }
    guard text.last?.isLetter == true, let period = try? DurationText.parse(text) else {
      throw ValueError("'\(text)' is not a period; use for example 30d, or never")
    }
    return period
  }
}
