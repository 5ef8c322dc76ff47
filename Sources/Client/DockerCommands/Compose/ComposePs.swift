import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct ComposePs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ps", abstract: "List the containers.",
    discussion: example("warren compose ps", "warren compose ps -a --format json web"))

  @Argument(help: ArgumentHelp("Services, as the Compose file names them (default: all).", valueName: "services"))
  var keys: [String] = []
  @Flag(name: .shortAndLong, help: "Include stopped containers, and those of 'run'.") var all = false
  @Flag(name: .shortAndLong, help: "Print task ids only.") var quiet = false
  @Flag(help: "Print service names only.") var services = false
  @Option(help: "Only containers in this state (repeatable).") var status: [ProjectContainer.State] = []
  @Option(help: ArgumentHelp("The same as --status.", valueName: "status=state")) var filter: String?
  @Option(help: "table, json, or a template such as 'table {{.Name}}\\t{{.State}}'.") var format = "table"
  @Flag(help: "Print whole commands.") var noTrunc = false
  @Flag(inversion: .prefixedNo, help: "Include the services that the file does not have.") var orphans = true
  @OptionGroup(title: "Project") var common: ProjectOptions

  private var template: String {
    let columns = ["Name", "Image", "Command", "Service", "RunningFor", "Status", "Ports"].map { "{{.\($0)}}" }
    if quiet { return "{{.ID}}" }
    if format == "json" { return "{{json .}}" }
    return ["table", "pretty", ""].contains(format) ? "table " + columns.joined(separator: "\t") : format
  }

  private func states() throws -> [ProjectContainer.State] {
    guard let filter else { return status }
    guard filter.hasPrefix("status="), let state = ProjectContainer.State(rawValue: String(filter.dropFirst(7))) else {
      throw WarrenError(.invalidArgument, "--filter \(filter) is not supported; use for example status=running")
    }
    return status + [state]
  }

  /// Returns a note about an exit. The note goes to standard error, because scripts expect Compose's table unchanged.
  private static func crashNote(on container: ProjectContainer) -> String? {
    if let note = container.task.rerunNote { return "note: \(note)" }
    guard let exit = container.task.status.lastExit, exit.isCrash else { return nil }
    return "note: \(container.name) crashed \(TimeText.age(of: exit.at.wire)) ago: \(exit.reason); "
      + "see: warren events --service \(container.task.serviceName)"
  }

  func run() async throws {
    let project = try Project(common, naming: keys)
    let states = try states()
    try await project.options.withClient { client in
      let deployed = try await project.deployed(keys, withOrphans: orphans, client)
      let down = try await client.allNodes(project.options.callOptions).filter { $0.state == .down }
        .map { NodeID($0.id) }
      let isAway = { (container: ProjectContainer) in
        container.state != .exited && container.task.nodeID.map(down.contains) == true
      }
      let containers = try await project.containers(of: deployed, withOneOffs: all, client).filter {
        states.isEmpty ? all || [.running, .restarting].contains($0.state) : states.contains($0.state) && !isAway($0)
      }
      if services { return Terminal.line(Set(containers.map(\.service)).sorted().joined(separator: "\n")) }
      let records = containers.map { $0.record(truncates: !noTrunc, isNodeDown: isAway($0)) }
      Terminal.write(try RecordFormat.render(records, template: template))
      if format == "table", !quiet {
        containers.compactMap(Self.crashNote).distinct(by: \.self).forEach(Terminal.safeNote)
      }
    }
  }
}
