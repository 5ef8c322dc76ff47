import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import GRPCCore
import WarrenAPI
import WarrenProto

struct ServiceDelete: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete", abstract: "Stop and remove services.",
    discussion: example("warren service delete web", "warren service delete web db --detach"),
    aliases: ["rm"])

  @Argument(help: "Names or ids of services.", completion: .serviceNames) var names: [String]
  @Flag(help: "Also move their anonymous volumes to the trash. Named volumes are always kept.") var volumes = false
  @Flag(help: "With --volumes: delete the data at once, not to the trash.") var now = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if now, !volumes { throw ValidationError("--now needs --volumes") }
    if volumes, waiting.detach {
      throw ValidationError("--volumes has to wait until the tasks are gone; leave --detach out")
    }
  }

  func run() async throws {
    try await options.withClient { client in
      // Resolve all names first, so that a wrong one is reported before anything is deleted.
      var services: [Warren_V1_Service] = []
      for name in names { services.append(try await client.service(name, options.callOptions)) }
      let all = try await client.allVolumes(paths: true, options.callOptions).volumes
      for service in services {
        try await delete(service, client)
        let used = all.filter { $0.services.contains(service.spec.name) || $0.owner.serviceID == service.id }
        try await client.finish(used, now: now, options.callOptions) {
          // Match by service name, not id: a re-created service inherits the old service's anonymous volumes.
          volumes && $0.owner.serviceName.lowercased() == service.spec.name.lowercased()
        }
      }
    }
  }

  private func delete(_ service: Warren_V1_Service, _ client: WarrenClient) async throws {
    let answer = try await client.delete(service, options.callOptions)
    if !waiting.detach { try await client.waitUntilGone(service, options.settings) }
    try format.print(answer, id: service.id, text: "✓ Service deleted: \(service.spec.name)\n")
  }
}
