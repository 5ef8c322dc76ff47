import ArgumentParser

struct StopTimeout: ParsableArguments {
  @Option(
    name: .shortAndLong, help: ArgumentHelp("Time until SIGKILL (default: stop_grace_period).", valueName: "seconds"))
  var timeout: Int32?

  var grace: Duration? { timeout.map(Self.grace) }

  /// A negative one means no limit, for which the longest that managers accept stands.
  static func grace(seconds: Int32) -> Duration { .seconds(seconds < 0 ? 24 * 3600 : seconds) }
}
