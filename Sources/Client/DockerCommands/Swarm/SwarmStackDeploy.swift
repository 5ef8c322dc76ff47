import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import Takeover
import WarrenAPI
import WarrenProto

struct SwarmStackDeploy: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "deploy", abstract: "Create or update a stack.",
    discussion: example("warren docker stack deploy --detach=false -c stack.yml shop"), aliases: ["up"])

  enum Resolution: String, Choice { case always, changed, never }

  @Argument(help: "Name of the stack.") var name: String
  @Option(name: .shortAndLong, help: ArgumentHelp("Compose file, or - (repeatable).", valueName: "file"))
  var composeFile: [String]
  @Flag(name: .shortAndLong, inversion: .prefixedNo, help: "Return without waiting for the result.") var detach = true
  @Flag(help: "Delete what the files no longer have. Volumes are kept.") var prune = false
  @Option(help: "With always, a service also changes if its tag has moved.") var resolveImage = Resolution.always
  @Flag(name: .shortAndLong, help: "Print no results.") var quiet = false
  @Flag(help: "Deploy without the keys that Warren does not support.") var ignoreUnsupported = false
  @Flag(help: "Continue although Docker has the stack, or its data.") var ignoreDocker = false
  // Registry logins are stored in the cluster.
  @Flag(help: .hidden) var withRegistryAuth = false

  func run() async throws {
    let files = try ApplyFiles.read(composeFile.flatMap { $0.split(separator: ",").map(String.init) })
    var request = DeployRequest(
      documents: try DocumentReader.system.readStack(name, from: files), ignoresUnsupported: ignoreUnsupported,
      prunes: prune)
    request.ignoresDocker = ignoreDocker
    try request.check()
    let options = ClientSettings()
    try await options.withClient { [request] client in
      let deployment = try await Deployment(client, options)
      try await DockerGuard.check(request, among: deployment.nodes, client, options)
      if resolveImage == .always { try await pullKeptTags(of: request.documents, client, options) }
      let response = try await deployment.deploy(request)
      var report = DeployReport(client: client, options: options, waits: !detach, isText: !quiet)
      try await report.finish(response, ofStack: request.documents.stack)
    }
  }

  /// Pulls the tags that deployed services keep, since a deploy looks up only the tags that change. Scripts push one
  /// tag again and again, and rely on the deploy to roll it out.
  private func pullKeptTags(of declared: DocumentSet, _ client: WarrenClient, _ options: ClientSettings) async throws {
    let project = Project(name: declared.stack ?? name, outline: nil, options: options)
    let deployed = Set(try await project.deployed([], client).map(\.spec.task.container.image))
    let kept = declared.services.map(\.spec.task.container).filter {
      deployed.contains($0.image) && !$0.image.contains("@") && $0.options.pullPolicy == .always
    }
    if kept.isEmpty { return }
    let images = try await ProjectImages(declared, in: project, client)
    for image in Set(kept.map(\.image)).sorted() {
      do { try await images.pull(image, isQuiet: true) } catch let error as WarrenError where error.code != .cancelled {
        Terminal.warnings(["the services of \(image) keep their image, which may be outdated: \(error.message)"])
      }
    }
  }
}
