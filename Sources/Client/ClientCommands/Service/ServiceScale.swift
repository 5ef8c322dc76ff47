import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import WarrenAPI
import WarrenProto

struct ServiceScale: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "scale", abstract: "Change the number of replicas.",
    discussion: example("warren service scale web --replicas 5", "warren service scale web=3 api=0 --detach"))

  @Argument(help: "Name or id of the service, or NAME=REPLICAS for each of several.", completion: .serviceNames)
  var name: [String]
  @Option(
    name: .shortAndLong, parsing: .unconditional, help: "How many replicas to run.", transform: ReplicaCount.parse)
  var replicas: Int?
  @OptionGroup var options: GlobalOptions
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    do { _ = try targets() } catch { throw ValidationError("\(error)") }
  }

  func targets() throws -> [(name: String, replicas: Int)] {
    try name.map { text in
      if let replicas, !text.contains("="), name.count == 1 { return (text, replicas) }
      guard replicas == nil, text.contains("=") else {
        throw ValueError("give NAME=REPLICAS for each service, or one NAME and --replicas")
      }
      return (text.keyAndValue.key, try ReplicaCount.parse(text.keyAndValue.value))
    }
  }

  func run() async throws {
    let targets = try targets()
    try await options.withClient { client in
      let wait = waiting.serviceWait(client, options.settings)
      // A wrong name is reported before anything is scaled.
      for target in targets.dropFirst() { _ = try await client.service(target.name, options.callOptions) }
      var notes: [String] = []
      for target in targets { notes += try await wait?.notesOnDownNodes(ofService: target.name) ?? [] }
      var services: [Warren_V1_Service] = []
      for target in targets { services.append(try await scale(target.name, to: target.replicas, client)) }
      for service in services { try await wait?.forReplicas(of: service) }
      Terminal.notes(notes)
    }
  }

  private func scale(_ name: String, to replicas: Int, _ client: WarrenClient) async throws -> Warren_V1_Service {
    let answer = try await client.scale(name, to: replicas, options.settings)
    let service = answer.service
    try format.print(
      service, id: service.id,
      text: "✓ Service scaled: \(service.spec.name)\n  Replicas: \(answer.previousReplicas) → \(replicas)\n")
    return service
  }
}
