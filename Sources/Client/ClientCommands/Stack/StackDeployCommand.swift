import ArgumentParser
import ClientKit
import CommandKit
import Deploying
import Manifests

struct StackDeployCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "deploy", abstract: "Create or update a stack from Compose files, and wait until it runs.",
    discussion: example(
      "warren stack deploy", "warren stack deploy -c compose.yaml -c production.yaml shop --prune",
      "warren stack deploy --dry-run",
      note:
        "Services, networks, volumes, secrets and configs change in one transaction. Unchanged ones are not touched."),
    aliases: ["up"])

  @OptionGroup var stack: StackFiles
  @OptionGroup var compose: ComposeOptions
  @OptionGroup var deploying: DeployOptions
  @Flag(
    help: "Delete the stack's services, networks, secrets and configs that the files no longer have. Volumes are kept.")
  var prune = false
  @Flag(help: "Back up, try the change on a copy of the data first, and roll back if it fails.") var rehearse = false
  @Flag(help: "Take the project over from Docker on this machine, with its images and volumes.") var fromDocker = false
  @Flag(help: "Continue although Docker has the project, or its data.") var ignoreDocker = false
  // Accepted for compatibility with Swarm, and ignored: registry logins are stored in the cluster.
  @Flag(help: .hidden) var withRegistryAuth = false
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if rehearse, fromDocker || deploying.dryRun || waiting.detach {
      throw ValidationError("--rehearse takes none of --from-docker, --dry-run and --detach")
    }
    if fromDocker, ignoreDocker || deploying.build || waiting.detach || !format.isText {
      throw ValidationError("--from-docker takes none of --ignore-docker, --build, --detach, --output and --quiet")
    }
  }

  func run() async throws {
    let set = try compose.reader.readStack(stack.name, from: try stack.sources(compose.reader))
    var request = deploying.request(for: set, prunes: prune)
    request.rehearses = rehearse
    request.ignoresDocker = ignoreDocker
    try await DeployRun.run(request, waits: !waiting.detach, fromDocker: fromDocker, options.settings, format)
  }
}
