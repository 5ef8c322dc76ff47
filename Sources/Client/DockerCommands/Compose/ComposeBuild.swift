import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import WarrenAPI

struct ComposeBuild: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "build", abstract: "Build the images, for the next 'up' or 'run'.",
    discussion: example(
      "warren compose build", "warren compose build --no-cache web",
      note: "It runs docker, podman or buildah on this machine, and loads the images into the cluster."))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @Option(help: ArgumentHelp("Set a build argument (repeatable).", valueName: "key[=value]"))
  var buildArg: [String] = []
  @Flag(help: "Use no cached layer.") var noCache = false
  @Flag(help: "Pull newer base images.") var pull = false
  @Flag(help: "Also build the images of their dependencies.") var withDependencies = false
  @Flag(name: .shortAndLong, help: "Hide the builder's progress.") var quiet = false
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let files = try ProjectFiles(common, naming: services)
    let project = files.project
    let keys = try project.keys(services, withDependencies: withDependencies)
    let declared = try files.declared()
    DeployRequest.print(declared.warnings + declared.unsupported, as: "warning: ")
    let chosen = declared.services.filter { $0.build != nil && keys.contains(project.key($0.spec.name)) }
    if chosen.isEmpty { return Terminal.notes(["no service to build"]) }
    for service in chosen {
      guard let keys = service.build?.droppedKeys, !keys.isEmpty else { continue }
      throw WarrenError(
        .invalidArgument,
        "the image of \(service.spec.name) would differ without \(keys.joined(separator: ", ")); nothing was built; "
          + "leave that out, or build the image with 'warren docker build' and name it with image")
    }
    try await project.change { client in
      var builder = ImageBuilder(client: client, options: project.options)
      builder.flags = ["--no-cache": noCache, "--pull": pull, "--quiet": quiet].filter(\.value).keys.sorted()
      builder.variables = Dictionary(ShellVariables.assignments(buildArg).map(\.keyAndValue)) { $1 }
      let nodes = try await client.clusterNodes(project.options.callOptions)
      let images = try await builder.build(chosen, among: declared.services, nodes)
      for image in images.values.sorted() { Terminal.note("✓ Image built: \(image)") }
    }
  }
}
