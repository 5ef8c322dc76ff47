import ClusterModel

/// Reads `x-warren: {update: ...}` of a service, or at the top of a file for all of its services.
enum ComposeUpdate {
  static let key = "update"

  /// Returns the service's update policy. A setting on the service overrides the setting at the top of the file.
  static func policy(of service: DocumentValue?, in root: DocumentValue, _ reading: ComposeReading) throws
    -> ImageUpdatePolicy?
  {
    // Tolerate any top-level `x-warren`. Earlier releases ignored it, so existing files may use it for YAML anchors.
    let settings = try [service, root].compactMap { try $0?.entriesByKey()["x-warren"]?.value }.filter(\.isMapping)
    guard let value = try settings.compactMap({ try $0.field(key) }).first else { return nil }
    guard reading.isStack else { throw value.error("only a stack is updated; use 'warren stack deploy'") }
    if !value.isMapping {
      if (try? value.flag()) == false { return nil }
      return try ImageUpdatePolicy(schedule: value.text() == "notify" ? nil : schedule(value))
    }
    try value.requireKeys(among: ["schedule", "time_zone", "min_age", "rehearse"])
    guard let times = try value.field("schedule") else {
      throw value.error("the schedule is missing; add one, or write 'update: notify'")
    }
    var policy = ImageUpdatePolicy(schedule: try schedule(times))
    policy.schedule?.timeZone = try value.field("time_zone")?.text() ?? ""
    policy.minAge = try value.field("min_age")?.text(DurationText.parse) ?? policy.minAge
    policy.rehearses = try value.field("rehearse")?.flag() ?? true
    do { try policy.validate() } catch { throw value.error(error.message) }
    return policy
  }

  /// Warns of unknown keys in the top-level `x-warren`, since a typo would silently leave the stack without updates.
  static func warnOfOtherKeys(in root: DocumentValue, _ reading: ComposeReading) throws {
    guard let settings = try root.entriesByKey()["x-warren"]?.value, settings.isMapping else { return }
    for field in try settings.fields() where ![key, ComposeStandby.key].contains(field.key) {
      if field.key == "public" { return reading.leaveOut(field, "give it to each service that publishes a port") }
      reading.warn(
        field.value, "has no effect: at the top of a file, x-warren takes only \(key) and \(ComposeStandby.key)")
    }
  }

  private static func schedule(_ value: DocumentValue) throws -> JobSchedule {
    let text = try value.text()
    do { _ = try CronExpression(text) } catch { throw value.error("\(error.message); or write 'update: notify'") }
    return JobSchedule(text)
  }
}
