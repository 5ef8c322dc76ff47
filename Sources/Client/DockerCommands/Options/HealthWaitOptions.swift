import ArgumentParser

struct HealthWaitOptions: ParsableArguments {
  @Flag(help: "Return when the services are healthy or, without a check, keep running.") var wait = false
  @Option(help: ArgumentHelp("Give up waiting after this long (default: 600).", valueName: "seconds"))
  var waitTimeout: UInt32?

  var timeout: Duration? { waitTimeout.flatMap { $0 == 0 ? nil : .seconds($0) } }
}
