/// Makes the leader check daily for new images of a service (`x-warren.update`).
package struct ImageUpdatePolicy: Hashable, Sendable {
  /// When to update. Without a schedule, new images are only reported.
  package var schedule: JobSchedule?
  /// The minimum age of a new image for scheduled updates. The delay gives publishers time to withdraw a bad release.
  package var minAge = Duration.seconds(86_400)
  package var rehearses = true

  package init(schedule: JobSchedule? = nil) { self.schedule = schedule }

  package func validate() throws(WarrenError) {
    if let schedule { _ = try CronExpression(schedule.expression) }
    if minAge < .zero || minAge > .seconds(365 * 86_400) { throw .outOfRange("min_age", use: "0s to 365d") }
  }
}
