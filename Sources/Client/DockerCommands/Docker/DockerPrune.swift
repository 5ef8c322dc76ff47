import ArgumentParser
import CommandKit

struct DockerContainerGroup: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "container", abstract: "Manage containers.",
    discussion: example(
      "warren docker container prune", note: "'container ls', 'container rm' and so on run ps, rm and the like."),
    subcommands: [DockerContainerPrune.self])
}

struct DockerImageGroup: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "image", abstract: "Manage images.",
    discussion: example(
      "warren docker image prune -a", note: "'image ls', 'image rm' and so on run images, rmi and the like."),
    subcommands: [DockerImagePrune.self])
}

struct DockerBuilderGroup: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "builder", abstract: "Manage builds.",
    discussion: example("warren docker builder prune -f", note: "'builder build' and 'buildx build' run build."),
    subcommands: [DockerBuilderPrune.self])
}

struct DockerSystemGroup: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "system", abstract: "Show disk usage, and remove what is no longer used.",
    discussion: example("warren docker system prune"), subcommands: [DockerSystemDf.self, DockerSystemPrune.self])
}

struct PruneOptions: ParsableArguments {
  @Option(help: ArgumentHelp("until=24h, label=KEY[=VALUE] or label!=KEY[=VALUE] (repeatable).", valueName: "filter"))
  var filter: [String] = []
  @OptionGroup var confirmation: Confirmation

  func prune(_ kinds: [Pruning.Kind]) async throws {
    let filter = try PruneFilter(filter, for: kinds)
    if !kinds.isEmpty {
      try confirmation.require("Remove: \(kinds.map(\.summary).joined(separator: "; "))?")
    }
    try await ContainerIndex.connected { try await Pruning(index: $0, filter: filter).run(kinds) }
  }
}

struct DockerContainerPrune: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune", abstract: "Remove the exited containers of 'docker run' and of one-off commands.",
    discussion: example(
      "warren docker container prune -f", note: "The services of stacks and of 'service create' are always kept."))

  @OptionGroup var options: PruneOptions

  func run() async throws { try await options.prune([.containers]) }
}

struct DockerImagePrune: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune", abstract: "Remove the images that no service, job or rollback needs.",
    discussion: example("warren docker image prune -af --filter until=168h"))

  @Flag(name: .shortAndLong, help: "Without it nothing is removed, because Warren keeps no dangling images.")
  var all = false
  @OptionGroup var options: PruneOptions

  func run() async throws { try await options.prune(all ? [.images, .builds(includingNamed: true)] : []) }
}

struct DockerBuilderPrune: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune", abstract: "Remove what Warren's builds keep in this user's Buildah or Podman.",
    discussion: example("warren docker builder prune -f", note: "The nodes keep their images."))

  @Flag(name: .shortAndLong, help: "Also the images of 'docker build', which other builds may use as bases.")
  var all = false
  @OptionGroup var options: PruneOptions

  func run() async throws { try await options.prune([.builds(includingNamed: all)]) }
}

struct DockerNetworkPrune: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune", abstract: "Delete the networks that no service is in.",
    discussion: example("warren docker network prune -f"))

  @OptionGroup var options: PruneOptions

  func run() async throws { try await options.prune([.networks]) }
}

struct DockerVolumePrune: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune", abstract: "Move the anonymous volumes that no service uses to the trash.",
    discussion: example("warren docker volume prune -f"))

  @Flag(name: .shortAndLong, help: "Named volumes, too.") var all = false
  @OptionGroup var options: PruneOptions

  func run() async throws { try await options.prune([.volumes(includingNamed: all)]) }
}

struct DockerSystemPrune: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune",
    abstract: "Prune containers, networks and builds, and on request images and anonymous volumes.",
    discussion: example(
      "warren docker system prune -af",
      note: "A stopped service of a stack is kept, and so are its image, networks and volumes."))

  @Flag(name: .shortAndLong, help: "Also remove the images that no service, job or rollback needs.") var all = false
  @Flag(help: "Also move the anonymous volumes that no service uses to the trash.") var volumes = false
  @OptionGroup var options: PruneOptions

  /// The kinds to prune. Containers come first, because removing them leaves other objects unused.
  var kinds: [Pruning.Kind] {
    let others: [Pruning.Kind] = (volumes ? [.volumes(includingNamed: false)] : []) + (all ? [.images] : [])
    return [.containers, .networks] + others + [.builds(includingNamed: all)]
  }

  func run() async throws { try await options.prune(kinds) }
}
