import ArgumentParser
import ClusterModel
import CommandKit
import Manifests

/// The `--health-…` options of `docker run`.
struct DockerHealthOptions: ParsableArguments {
  @Option(help: ArgumentHelp("A shell command that checks the container.", valueName: "command")) var healthCmd = ""
  @Option(durationHelp: "Time between two checks (default: 30s).") var healthInterval: Duration?
  @Option(durationHelp: "A check that takes longer has failed (default: 30s).") var healthTimeout: Duration?
  @Option(help: ArgumentHelp("How many checks in a row must fail (default: 3).", valueName: "n"))
  var healthRetries: Int?
  @Option(durationHelp: "Time after the start in which failures do not count.") var healthStartPeriod: Duration?
  @Option(durationHelp: "Time between two checks in that period (default: 5s).") var healthStartInterval: Duration?
  @Flag(help: "Do not run the image's check.") var noHealthcheck = false

  /// The timings that were given. As in Docker, zero means the default.
  private var timings: HealthTimings {
    let given = { (duration: Duration?) in duration == .zero ? nil : duration }
    var timings = HealthTimings()
    timings.interval = given(healthInterval)
    timings.timeout = given(healthTimeout)
    timings.retries = healthRetries == 0 ? nil : healthRetries
    timings.startPeriod = given(healthStartPeriod)
    timings.startInterval = given(healthStartInterval)
    return timings
  }

  var asksForCheck: Bool { !healthCmd.isEmpty || timings != HealthTimings() }

  func validate() throws {
    if noHealthcheck, asksForCheck { throw ValidationError("--no-healthcheck contradicts the --health options") }
  }

  /// Sets the health command as a readiness check only. A liveness check would kill an unhealthy container, which
  /// Docker leaves running.
  func apply(to task: inout TaskSpec) {
    task.ignoresImageHealth = noHealthcheck
    if !healthCmd.isEmpty {
      task.readiness = timings.applied(to: .withDockerTimings(["/bin/sh", "-c", healthCmd]))
    } else if asksForCheck {
      task.imageCheckTimings = timings
    }
  }
}

/// The `--log-…` options of `docker run`.
struct DockerLogOptions: ParsableArguments {
  enum Driver: String, Choice {
    case jsonFile = "json-file"
    case local, journald, gelf
    case discard = "none"
  }

  @Option(help: "journald and gelf also send the output on.") var logDriver: Driver?
  @Option(help: ArgumentHelp("max-size, max-file, tag, gelf-address or labels (repeatable).", valueName: "key=value"))
  var logOpt: [String] = []

  func apply(to options: inout ContainerOptions) throws {
    options.logDriver = logDriver.map { ContainerOptions.LogDriver(rawValue: $0.rawValue) ?? .local }
    for (key, value) in logOpt.map(\.keyAndValue) {
      let hasEffect = try LogOption.apply(key, value, to: &options)
      if !hasEffect { Terminal.warn("--log-opt \(key) \(LogOption.noEffect)") }
    }
  }
}
