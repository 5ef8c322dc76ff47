import ArgumentParser

struct StopTimeout: ParsableArguments {
  @Option(
    name: .shortAndLong, help: ArgumentHelp("Time until SIGKILL (default: stop_grace_period).", valueName: "seconds"))
  var timeout: Int32?

  /// A negative one means no limit, for which the longest that managers accept stands.
  var grace: Duration? { timeout.map { .seconds($0 < 0 ? 24 * 3600 : $0) } }
}
