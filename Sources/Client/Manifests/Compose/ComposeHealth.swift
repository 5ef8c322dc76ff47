package import ClusterModel

/// Reads `healthcheck` as both a readiness and a liveness check. Timings that are not given use Docker's defaults.
enum ComposeHealth {
  static func set(_ task: inout TaskSpec, _ value: DocumentValue, _ reading: ComposeReading) throws {
    var timings = HealthTimings()
    var command: [String]?
    for field in try value.fields() {
      switch field.key {
      case "test":
        // An empty list inherits the image's test.
        if field.value.isList, try field.value.list().isEmpty { break }
        command = try test(field.value)
        if command == nil { task.ignoresImageHealth = true }
      case "disable": if try field.value.flag() { task.ignoresImageHealth = true }
      case "interval": timings.interval = try duration(field.value)
      case "timeout": timings.timeout = try duration(field.value)
      case "start_interval": timings.startInterval = try duration(field.value)
      case "retries": if try field.value.integer() > 0 { timings.retries = min(try field.value.integer(), 1000) }
      case "start_period": timings.startPeriod = try duration(field.value)
      default:
        throw DocumentError.unknown(
          field, ["test", "disable", "interval", "timeout", "retries", "start_period", "start_interval"])
      }
    }
    if task.ignoresImageHealth { return }
    guard let command else {
      if timings != HealthTimings() { task.imageCheckTimings = timings }
      return
    }
    task.readiness = timings.applied(to: .withDockerTimings(command))
    task.liveness = task.readiness
    task.liveness?.waitsForFirstSuccess = reading.isStack
  }

  /// Parses a duration. Zero means the default, and yields nil.
  private static func duration(_ value: DocumentValue) throws -> Duration? {
    let duration = try value.text(DurationText.parse)
    return duration == .zero ? nil : duration
  }

  /// Returns the command of `test`, or nil for `["NONE"]`.
  private static func test(_ value: DocumentValue) throws -> [String]? {
    if !value.isList { return ["/bin/sh", "-c", try value.text()] }
    let words = try value.texts()
    switch words.first {
    case "NONE": return nil
    case "CMD" where words.count > 1: return Array(words.dropFirst())
    case "CMD-SHELL" where words.count > 1: return ["/bin/sh", "-c", words.dropFirst().joined(separator: " ")]
    default:
      throw value.error(
        "'\(value.name)' is invalid; use [CMD, program, argument…], [CMD-SHELL, line], [NONE], or a line for the shell")
    }
  }
}

extension HealthCheck {
  /// A check that runs this command with Docker's default timings.
  package static func withDockerTimings(_ command: [String]) -> HealthCheck {
    var check = HealthCheck(.exec(command))
    check.interval = .seconds(30)
    check.timeout = .seconds(30)
    check.retries = 3
    check.startInterval = .seconds(5)
    return check
  }
}
