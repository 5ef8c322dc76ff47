import ArgumentParser
import ClientKit
import ClusterModel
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
    static let header = ["NAME", "SERVICES", "TASKS", "COMMIT", "FOLLOW"]
    static let emptyText = "No stacks found"
    let identifier: String
    let services: [Warren_V1_Service]
    let summary: Warren_V1_StackSummary

    private var tally: Warren_V1_ServiceTally {
      services.map(\.tally).reduce(into: Warren_V1_ServiceTally()) { sum, part in
        sum.running += part.running
        sum.desired += part.desired
        sum.crashing += part.crashing
        sum.unknown += part.unknown
      }
    }

    var cells: [String] {
      let tasks = "\(tally.running)/\(tally.desired)\(tally.troubleWords)"
      return [identifier, "\(services.count)", tasks, summary.commit.orDash, summary.follow.orDash]
    }

    var message: Google_Protobuf_Struct {
      Google_Protobuf_Struct(fields: [
        "name": .init(stringValue: identifier),
        "services": .init(listValue: .init(values: services.map { .init(stringValue: $0.spec.name) })),
        "running": .init(numberValue: Double(tally.running)), "desired": .init(numberValue: Double(tally.desired)),
        "crashing": .init(numberValue: Double(tally.crashing)), "unknown": .init(numberValue: Double(tally.unknown)),
        "commit": .init(stringValue: summary.commit), "follow": .init(stringValue: summary.follow),
      ])
    }
  }

  func run() async throws {
    try await watching.show(options.settings, kinds: [.service, .task, .stack]) { client in
      let stacks = Dictionary(grouping: try await client.allServices(options.callOptions), by: \.stack)
      let summaries = try await client.call { try await $0.listStacks(.init(), options: options.callOptions) }
        .stacks.indexed(by: \.name)
      let rows = stacks.compactMap { name, services in
        name.map { Row(identifier: $0, services: services, summary: summaries[$0] ?? .init()) }
      }
      .sorted(on: \.identifier)
      return try format.render(rows.map(\.message), rows: rows)
    }
  }
}
