import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct ComposeLs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ls", abstract: "List the projects that run.",
    discussion: example("warren compose ls", "warren compose ls -a --format json"))

  @Flag(name: .shortAndLong, help: "Include stopped projects.") var all = false
  @Option(help: ArgumentHelp("Only projects whose name matches.", valueName: "name=pattern")) var filter: String?
  @Option(help: "How to print.") var format = RecordFormat.Plain.table
  @Flag(name: .shortAndLong, help: "Print names only.") var quiet = false
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let filter = filter ?? "name=."
    guard filter.hasPrefix("name="), let pattern = try? Regex(String(filter.dropFirst(5))) else {
      throw WarrenError(.invalidArgument, "--filter \(filter) is not supported; use for example name=shop")
    }
    let options = try common.settings()
    var records: [Google_Protobuf_Struct] = []
    try await options.withClient { client in
      let stacks = Dictionary(grouping: try await client.allServices(options.callOptions), by: \.stack)
      for name in stacks.keys.compactMap(\.self).sorted() where name.contains(pattern) {
        let project = Project(name: name, outline: nil, options: options)
        let states = try await project.containers(of: stacks[name] ?? [], client).map(\.state)
          .filter { all || $0 == .running || $0 == .restarting }
        if states.isEmpty, !all { continue }
        let counts = Dictionary(grouping: states, by: \.rawValue).map { "\($0.key)(\($0.value.count))" }
        records.append(.init(texts: ["Name": name, "Status": counts.sorted().joined(separator: ", ")]))
      }
    }
    if format == .json, !quiet { return Terminal.line(try Output.array(records)) }
    Terminal.write(try RecordFormat.render(records, template: quiet ? "{{.Name}}" : "table {{.Name}}\t{{.Status}}"))
  }
}
