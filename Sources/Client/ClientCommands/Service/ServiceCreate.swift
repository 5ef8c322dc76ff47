import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import WarrenAPI
import WarrenProto

struct ServiceCreate: AsyncParsableCommand, ServiceVerb {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Create a service, and wait until it runs.",
    discussion: example(
      "warren service create web --image nginx --replicas 3 --publish 8088:80",
      "warren service create job --image alpine --restart none -- sh -c 'echo hello'",
      note:
        "Sizes are powers of 1024 (64MiB, 1g), durations like 500ms, 10s or 1m30s. What follows -- replaces the image's command."
    ))

  @Argument(help: "Name of the service; with --name, its image.") var name: String
  @Option(
    name: .customLong("name"),
    help: ArgumentHelp("Name of the service, as with Docker: --name web nginx.", valueName: "name"))
  var dockerName: String?
  @Option(
    help: ArgumentHelp(
      "Set the variables of a file of KEY=VALUE lines, read as by Docker (repeatable).", valueName: "file"),
    completion: .file())
  var envFile: [String] = []
  @OptionGroup var fields: FieldOptions<AllFields<Self>>
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  static func options(for field: ServiceField) -> [FieldOption] { FieldOption.create(field) }

  func validate() throws {
    let image: String
    do { image = try spec().task.container.image } catch { throw ValidationError("\(error)") }
    if image.isEmpty { throw ValidationError("Missing expected argument '--image <image>'") }
    if dockerName != nil, image != name {
      throw ValidationError("with --name the argument is the image; leave --image out")
    }
  }

  /// Builds the service's spec from all arguments and options.
  func spec(fileVariables: [String] = []) throws -> ServiceSpec {
    var spec = ServiceSpec(
      name: dockerName ?? name, task: TaskSpec(container: ContainerSpec(image: dockerName == nil ? "" : name)))
    spec.task.container.env = fileVariables
    try applyFields(to: &spec)
    return spec
  }

  func run() async throws {
    let spec = try spec(fileVariables: try envFile.flatMap(DocumentReader.system.variables(inRawFile:)))
    try spec.validate(checkingImage: ImageText.check)
    try await options.withClient { client in
      let wait = waiting.serviceWait(client, options.settings)
      let prepared = try await client.prepared(spec, options.callOptions)
      var request = Warren_V1_CreateServiceRequest()
      request.spec = spec.wire
      request.localNodeID = prepared.localNodeID
      request.requestID = newRequestID()
      let answer = try await client.call { try await $0.createService(request, options: options.callOptions) }
      let service = answer.service
      let findings = try [Finding](wire: answer.findings)
      findings.printAboutData()
      let ports = service.assignedPortLines.map { $0 + "\n" }.joined()
      try format.print(service, id: service.id, text: Self.text(service) + ports)
      guard let wait else { return }
      try await wait.forReplicas(of: service)
      try await client.reportStartedTasks(ofNew: service, options.callOptions)
      await client.noteHTTPS(of: [service], after: findings, options.callOptions)
    }
  }

  /// Scripts written for the Go version of Warren parse this output, so its format must not change.
  static func text(_ service: Warren_V1_Service) -> String {
    let replicas = service.spec.isGlobal ? "one on every node" : "\(service.spec.replicated.replicas)"
    return """
      ✓ Service created: \(service.spec.name)
        ID: \(service.id)
        Image: \(service.spec.task.container.image)
        Replicas: \(replicas)

      """
  }
}
