import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Following

struct StackFollow: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "follow", abstract: "Deploy the new commits of a git checkout on this manager.",
    discussion: example(
      "warren stack follow /srv/apps --dry-run", "sudo warren stack follow /srv/apps --enable --rehearse",
      "warren stack follow /srv/apps --wrap 'sops exec-env secrets.env'",
      note: "A pass runs as the checkout's owner. It fetches, merges fast-forward, and deploys the changed stacks that "
        + "were once deployed by hand from there. It keeps the --rehearse and --wrap of --enable. "
        + "Whoever can push to the branch is root on every node."))

  @Argument(help: ArgumentHelp("The top of the checkout.", valueName: "dir"), completion: .directory)
  var directory: String
  @Flag(help: "Make passes with these options from now on, by a systemd timer or a line for cron.") var enable = false
  @Option(durationHelp: "With --enable: the time between passes (default: 5m).") var every: Duration?
  @Flag(help: "End the timer, and the conditions about the checkout.") var disable = false
  @Flag(help: "Try each change on a copy of the data first, and roll back if it fails.") var rehearse = false
  @Option(
    help: ArgumentHelp(
      "Run each deploy under this shell command, in the project's directory, such as 'op run --'.", valueName: "command"
    )
  )
  var wrap: String?
  @Option(
    help: ArgumentHelp("Deploy this stack without a rehearsal, even if its commit has failed.", valueName: "stack"))
  var deploy: String?
  @Flag(help: "Fetch, and show which commits and stacks a pass would take.") var dryRun = false
  // A pass runs each of its deploys with this option, in a process under the wrapper.
  @Option(help: .private) var only: String?
  @OptionGroup var options: GlobalOptions

  func validate() throws {
    if [enable, disable, dryRun].count(where: \.self) > 1 {
      throw ValidationError("--enable, --disable and --dry-run exclude each other")
    }
    if deploy != nil, enable || disable { throw ValidationError("--deploy is for one pass; leave it out") }
    if let every {
      guard enable else { throw ValidationError("--every needs --enable") }
      guard (Duration.seconds(60)...(.seconds(86_400))).contains(every) else {
        throw ValidationError("--every must be from 1m to 24h")
      }
    }
    if let wrap, wrap.allSatisfy(\.isWhitespace) || wrap.contains(where: \.isNewline) {
      throw ValidationError("--wrap needs a command of one line")
    }
  }

  func run() async throws {
    let settings = options.settings
    if disable {
      return try await options.withClient { try await FollowTimer.disable(Checkout.absolute(directory), settings, $0) }
    }
    let checkout = try Checkout(directory)
    var following = FollowOptions(rehearses: rehearse, wrapper: wrap, client: settings)
    following.forcedStack = deploy
    try await options.withClient { [following] client in
      if enable { return try await FollowTimer.enable(checkout, every: every ?? .seconds(300), following, client) }
      guard let only else { return try await FollowPass(checkout, following, isDryRun: dryRun, client).run() }
      try await FollowDeploy(checkout, following, client).run(stack: only) { request in
        try await DeployRun.run(request, waits: true, settings, nil)
      }
    }
  }
}
