import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct ComposeLogs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "logs", abstract: "Show what the containers wrote.",
    discussion: example(
      "warren compose logs", "warren compose logs -f --tail 20 web",
      note: "'warren stack logs' also has the logs of replaced containers."))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @Flag(name: .shortAndLong, help: "Follow new lines until the containers have exited.") var follow = false
  @Option(name: [.customShort("n"), .long], help: "Only this many lines from the end of each log.") var tail = "all"
  @Option(help: "Only lines since a time or for an age, for example 10m.", transform: DockerTime.parse)
  var since: Google_Protobuf_Timestamp?
  @Option(help: "Only lines before a time or an age.", transform: DockerTime.parse) var until:
    Google_Protobuf_Timestamp?
  @Option(help: "Only the replica with this number.") var index: UInt32?
  @Flag(name: .shortAndLong, help: "Show when each line was written.") var timestamps = false
  @Flag(help: "Print lines without the container's name.") var noLogPrefix = false
  @Flag(help: .hidden) var noColor = false
  @OptionGroup(title: "Project") var common: ProjectOptions

  func validate() throws {
    if tail != "all", Int(tail) == nil { throw ValidationError("--tail \(tail) is not a number of lines, or all") }
  }

  func run() async throws {
    let project = try Project(common, naming: services)
    try await project.options.withClient { client in
      let deployed = try await project.deployed(services, client)
      let tasks = try await client.allTasks(of: deployed, currentOnly: false, project.options.callOptions)
      // A task that has inherited the files of earlier tasks is the same container to the user.
      let files = { (task: Warren_V1_Task) in task.filesOf.isEmpty ? task.id : task.filesOf }
      let current = Set(tasks.filter { $0.desiredState == .running }.map(files))
      let hidden = Set(tasks.filter { $0.hasRun ? $0.isOneOff : !current.contains(files($0)) }.map(\.id))
      let end = until.map { Timestamp(wire: $0) }
      var logs = ProjectLogs(project: project, services: deployed, hasPrefix: !noLogPrefix, hasTimestamps: timestamps)
      if let count = UInt32(tail) { logs.request.tail = count }
      if let since { logs.request.since = since }
      logs.request.skippedTasks = Array(hidden)
      logs.includes = { [index] entry in
        if let end, Timestamp(wire: entry.at) > end { return false }
        return !hidden.contains(entry.taskID) && (index == nil || entry.slot == index)
      }
      guard follow else { return try await logs.print(client) }
      let keys = project.outline == nil ? Set(services) : try project.keys(services)
      let watch = ProjectWatch(
        project: project, names: keys.isEmpty ? nil : Set(keys.map(project.serviceName)), client: client)
      try await logs.follow { add in
        try await watch.run { containers in
          containers.forEach(add)
          return end.map { Timestamp.now < $0 } ?? true
        }
      }
    }
  }
}
