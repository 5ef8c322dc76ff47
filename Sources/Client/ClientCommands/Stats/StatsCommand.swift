import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Foundation
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct StatsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stats", abstract: "Show the CPU, memory, network and disk usage of services, tasks or nodes.",
    discussion: example(
      "warren stats", "warren stats shop --by task", "warren stats --since 7d",
      "warren stats --by node --no-stream -o json",
      note:
        "100% CPU is one core. Memory includes the page cache, except with --since. Network and disk are totals since "
        + "the containers started, or since that time."
    ))

  @Argument(help: "Only this service or stack.", completion: .serviceNames) var name: String?
  @Option(help: "What a row is (default: task for one service, else service).") var by: UsageMeter.Grouping?
  @Flag(help: "Print one sample and exit. This is the default when the output is not a terminal.") var noStream = false
  @Flag(name: [.customShort("w"), .long], help: "Keep printing samples, also when the output is not a terminal.")
  var watch = false
  @Option(help: "Means and peaks since a time or for an age, up to 30d.", transform: TimeText.parseAllowingLocal)
  var since: Google_Protobuf_Timestamp?
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  private struct Row: ListDisplayable {
    static let header = ["NAME", "NODE", "TASKS", "CPU", "MEMORY / LIMIT", "NET IN / OUT", "DISK READ / WRITE", "PIDS"]
    static let emptyText = "No running tasks found"
    let usage: Warren_V1_Usage

    var identifier: String { usage.taskID.isEmpty ? usage.name : usage.taskID }

    var cells: [String] {
      [
        usage.name, usage.nodeID.orDash, "\(usage.tasks)",
        usage.hasCpuPercent ? String(format: "%.1f%%", usage.cpuPercent) : "-",
        "\(ByteCount.text(usage.memoryWithoutCache)) / \(usage.memoryLimitBytes > 0 ? ByteCount.text(usage.memoryLimitBytes) : "-")",
        "\(ByteCount.text(usage.networkReceivedBytes)) / \(ByteCount.text(usage.networkSentBytes))",
        "\(ByteCount.text(usage.diskReadBytes)) / \(ByteCount.text(usage.diskWrittenBytes))", "\(usage.processes)",
      ]
    }
  }

  func validate() throws {
    if noStream, watch { throw ValidationError("--no-stream and --watch contradict each other; leave one out") }
    if since != nil, watch || by == .task || by == .node && name != nil {
      throw ValidationError("--since shows services, or with --by node and no name the nodes; it has no --watch")
    }
  }

  func run() async throws {
    if let since { return try await options.withClient { try await printHistory(since: Timestamp(wire: since), $0) } }
    let live = LiveOutput(repeats: watch || (!noStream && format.output == .table && Terminal.size(of: .output) != nil))
    try await options.withClient(patience: .seconds(live.repeats ? 15 : 2)) { client in
      let (services, grouping) = try await selection(client)
      var meter = UsageMeter()
      var noted: Set<String> = []
      // CPU usage is the difference between two samples, so take a first sample before showing anything.
      meter.add(try await client.usage(options.callOptions).usage)
      try await Task.sleep(for: .seconds(1))
      try await live.poll {
        let answer = try await client.usage(options.callOptions)
        meter.add(answer.usage)
        let notes = answer.notes.map { TextTable.singleLine("warning: \($0)") }
        let rows = meter.rows(by: grouping, of: services)
        let text = try format.render(rows, as: Row.init)
        // Each refresh clears the screen, so include the warnings in the text instead of printing them once.
        if live.repeats, Terminal.Stream.output.takesStyles { return text + notes.map { $0 + "\n" }.joined() }
        for note in notes where noted.insert(note).inserted { Terminal.note(note) }
        return text
      }
    }
  }

  func selection(_ client: WarrenClient) async throws -> (Set<String>?, UsageMeter.Grouping) {
    guard let name else { return (nil, by ?? .service) }
    do {
      let service = try await client.service(name, options.callOptions)
      return ([service.spec.name], by ?? .task)
    } catch let error as WarrenError where error.code == .notFound {
      let members = try await client.allServices(stack: name, options.callOptions)
      if members.isEmpty {
        throw WarrenError(.notFound, "there is no service or stack \(name); see: warren service list")
          .suggesting(try await client.allServices(options.callOptions).map(\.spec.name), for: name)
      }
      return (Set(members.map(\.spec.name)), by ?? .service)
    }
  }
}

extension UsageMeter.Grouping: Choice {}
