import ArgumentParser
import CommandKit

/// The options that `up` and `run` share.
struct PreparationOptions: ParsableArguments {
  enum Pull: String, Choice { case policy, always, missing, never }

  @Flag(help: "Build the images first, also those that exist.") var build = false
  @Flag(help: "Build no image, even if it is missing.") var noBuild = false
  @Option(help: "When to pull images; policy follows pull_policy.") var pull = Pull.policy
  @Flag(help: "Pull without printing progress.") var quietPull = false
  @Flag(help: "Build without printing progress.") var quietBuild = false
  @Flag(help: "Leave the dependencies as they are.") var noDeps = false
  @Flag(help: "Delete the services that the file no longer has (also COMPOSE_REMOVE_ORPHANS).")
  var removeOrphans = false
  @Flag(help: "Continue without the keys that Warren does not support.") var ignoreUnsupported = false
  @Flag(help: "Continue although Docker has the project, or its data.") var ignoreDocker = false
  @Option(help: ArgumentHelp("Let this machine's files win for this relative path (repeatable).", valueName: "path"))
  var useLocal: [String] = []

  func validate() throws {
    if build, noBuild { throw ValidationError("--build contradicts --no-build; leave one out") }
  }
}
