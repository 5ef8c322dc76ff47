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
      note:
        "A pass runs as the checkout's owner. It fetches, and deploys the changed stacks that were once deployed by "
        + "hand from there. A stack's files change only with its deploy. A pass keeps the --rehearse, --wrap and "
        + "--wrap-stack of --enable. Whoever can push to the branch is root on every node."))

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
    help: ArgumentHelp(
      "Like --wrap, for one stack; an empty command means none. Repeatable.", valueName: "stack=command"))
  var wrapStack: [String] = []
  @Option(
    help: ArgumentHelp(
      "End this stack's wait, and keep the files that are replaced. If it does not wait, deploy it without a rehearsal.",
      valueName: "stack"))
  var deploy: String?
  @Option(help: ArgumentHelp("Try this stack's commit again now, with all checks.", valueName: "stack"))
  var retry: String?
  @Flag(help: "Fetch, and show which commits and stacks a pass would take.") var dryRun = false
  // A pass runs each of its deploys with these options, in a process under the wrapper.
  @Option(help: .private) var only: String?
  @Option(help: .private) var job = ""
  @OptionGroup var options: GlobalOptions

  func validate() throws {
    if [enable, disable, dryRun].count(where: \.self) > 1 {
      throw ValidationError("--enable, --disable and --dry-run exclude each other")
    }
    if deploy ?? retry != nil, enable || disable {
      throw ValidationError("--deploy and --retry are for one pass; leave them out")
    }
    if wrapStack.contains(where: { !$0.contains("=") || $0.hasPrefix("=") || $0.contains(where: \.isNewline) }) {
      throw ValidationError("--wrap-stack needs STACK=COMMAND, on one line")
    }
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
    following.retriedStack = retry
    following.stackWrappers = Dictionary(wrapStack.map(\.keyAndValue)) { $1 }
    try await options.withClient { [following] client in
      if enable { return try await FollowTimer.enable(checkout, every: every ?? .seconds(300), following, client) }
      guard let only else { return try await FollowPass(checkout, following, isDryRun: dryRun, client).run() }
      try await FollowDeploy(checkout, following, client).run(stack: only, job: job)
    }
  }
}
