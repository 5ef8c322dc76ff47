import ArgumentParser

/// The options of `up` without `--detach`.
struct AttachOptions: ParsableArguments {
  @Flag(help: "Stop all services when a container exits, and exit with its status.") var abortOnContainerExit = false
  @Flag(help: "The same, but only when a container fails.") var abortOnContainerFailure = false
  @Option(help: ArgumentHelp("Stop when a container exits, and exit with this service's status.", valueName: "service"))
  var exitCodeFrom: String?
  @Option(help: ArgumentHelp("Show only this service's log (repeatable).", valueName: "service"))
  var attach: [String] = []
  @Option(help: ArgumentHelp("Hide this service's log (repeatable).", valueName: "service")) var noAttach: [String] = []
  @Flag(help: "Also show the logs of the named services' dependencies.") var attachDependencies = false
  @Flag(help: "Print lines without the container's name.") var noLogPrefix = false
  @Flag(help: "Show when each line was written.") var timestamps = false
  @Flag(help: .hidden) var noColor = false
  @OptionGroup var stopping: StopTimeout

  var namedServices: [String] { attach + noAttach + [exitCodeFrom].compactMap(\.self) }

  func aborts(on code: Int32) -> Bool {
    abortOnContainerFailure ? code != 0 : abortOnContainerExit || exitCodeFrom != nil
  }
}
