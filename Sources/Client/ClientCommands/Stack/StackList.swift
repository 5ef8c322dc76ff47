import ArgumentParser
import ClientKit
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct StackList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the stacks.", discussion: example("warren stack list"), aliases: ["ls"])

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static let header = ["NAME", "SERVICES", "TASKS"]
    static let emptyText = "No stacks found"
    let identifier: String
    let services: [Warren_V1_Service]

    private var running: UInt32 { services.reduce(0) { $0 + $1.tally.running } }
    private var desired: UInt32 { services.reduce(0) { $0 + $1.tally.desired } }

    var cells: [String] { [identifier, "\(services.count)", "\(running)/\(desired)"] }

    var message: Google_Protobuf_Struct {
      Google_Protobuf_Struct(fields: [
        "name": .init(stringValue: identifier),
        "services": .init(listValue: .init(values: services.map { .init(stringValue: $0.spec.name) })),
        "running": .init(numberValue: Double(running)), "desired": .init(numberValue: Double(desired)),
      ])
    }
  }

  func run() async throws {
    try await watching.show(options.settings, kinds: [.service, .task]) { client in
      let stacks = Dictionary(grouping: try await client.allServices(options.callOptions), by: \.stack)
      let rows = stacks.compactMap { name, services in name.map { Row(identifier: $0, services: services) } }.sorted {
        $0.identifier < $1.identifier
      }
      return try format.render(rows.map(\.message), rows: rows)
    }
  }
}
