import ArgumentParser

struct StopTimeout: ParsableArguments {
  @Option(
    name: .shortAndLong, help: ArgumentHelp("Time until SIGKILL (default: stop_grace_period).", valueName: "seconds"))
  var timeout: Int32?

  var grace: Duration? { timeout.map(Self.grace) }

  /// A negative timeout means no limit, and becomes the longest grace period that managers accept.
  static func grace(seconds: Int32) -> Duration { .seconds(seconds < 0 ? 24 * 3600 : seconds) }
}
