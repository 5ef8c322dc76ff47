import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests

struct DockerBuild: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "build", abstract: "Build an image with docker, podman or buildah, and load it.",
    discussion: example("warren docker build -t web:1 ."))

  @Argument(help: "The directory or URL with the sources.") var context: String
  @Option(name: .shortAndLong, help: ArgumentHelp("Name of the image (repeatable).", valueName: "name"))
  var tag: [String]
  @Option(name: .shortAndLong, help: "The Dockerfile.") var file: String?
  @Option(help: ArgumentHelp("Set a build argument (repeatable).", valueName: "key[=value]"))
  var buildArg: [String] = []
  @Option(help: ArgumentHelp("Label the image (repeatable).", valueName: "key=value")) var label: [String] = []
  @Option(help: "Build up to this stage.") var target: String?
  @Option(help: "Build for this platform.") var platform: String?
  @Option(help: "The network of RUN steps.") var network: String?
  @Option(help: ArgumentHelp("Give RUN steps a secret (repeatable).", valueName: "id=NAME,src=FILE"))
  var secret: [String] = []
  @Option(help: "auto, plain, tty or quiet. Buildah and Podman are always plain or quiet.") var progress: String?
  @Flag(help: "Use no cached layer.") var noCache = false
  @Flag(help: "Pull newer base images.") var pull = false
  @Flag(name: .shortAndLong, help: "Hide the builder's progress, and print the image's id.") var quiet = false
  // Accepted for compatibility, and ignored: the builders remove intermediate containers anyway.
  @Flag(name: [.long, .customLong("force-rm")], help: .hidden) var rm = false
  @Flag(help: "Load the image into the cluster, as every build does.") var load = false

  func validate() throws {
    if context.hasPrefix("-") || file == "-" {
      throw ValidationError("a build cannot read standard input; name a path")
    }
    if platform?.contains(",") == true {
      throw ValidationError("a build is for one platform; name one, or leave --platform out")
    }
  }

  func run() async throws {
    for name in tag { try ImageText.check(image: name) }
    try await ContainerIndex.connected { index in
      var builder = ImageBuilder(client: index.client, options: index.options)
      let values = [
        ("file", file), ("target", target), ("platform", platform), ("network", network), ("progress", progress),
      ]
      builder.flags =
        values.compactMap { name, value in value.map { "--\(name)=\($0)" } } + label.map { "--label=\($0)" }
      builder.flags += secret.map { "--secret=\($0)" }
      builder.flags += ["--no-cache": noCache, "--pull": pull, "--quiet": quiet].filter(\.value).keys.sorted()
      builder.variables = Dictionary(ShellVariables.assignments(buildArg).map(\.keyAndValue)) { $1 }
      try await builder.build(context: context, names: tag, index.nodes)
      for name in tag { Terminal.safeNote("✓ Image built: \(name)") }
      guard quiet, let name = tag.first else { return }
      if let image = await ImageInventory(of: index.nodes, index.client).newestCopy(of: name) {
        Terminal.safeLine(image.digest)
      }
    }
  }
}
