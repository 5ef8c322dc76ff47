import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenProto

struct DockerLogs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "logs", abstract: "Show what a container wrote.",
    discussion: example("warren docker logs -f --tail 20 shop-web-1"))

  @Argument(help: "Name or id.") var container: String
  @Flag(name: .shortAndLong, help: "Follow new lines.") var follow = false
  @Option(name: [.customShort("n"), .long], help: "Only this many lines from the end.") var tail = "all"
  @Option(help: "Only lines since a time or for an age, for example 10m.", transform: DockerTime.parse)
  var since: Google_Protobuf_Timestamp?
  @Option(help: "Only lines before a time or an age.", transform: DockerTime.parse)
  var until: Google_Protobuf_Timestamp?
  @Flag(name: .shortAndLong, help: "Show when each line was written.") var timestamps = false

  func validate() throws {
    if tail != "all", Int(tail) == nil { throw ValidationError("--tail \(tail) is not a number of lines, or all") }
  }

  func run() async throws {
    let (found, earlier, options) = try await ContainerIndex.connected { index in
      let found = try index.find(container)
      return (found, index.earlierIDs(of: found), index.options)
    }
    var request = Warren_V1_ServiceLogsRequest()
    let end = until.map { Timestamp(wire: $0) }
    if let count = UInt32(tail) { request.tail = count }
    if let since { request.since = since }
    let printer = LogPrinter(format: .table, timestamps: timestamps, prefix: false, until: end)
    for id in earlier where !request.hasTail {
      request.task = id.rawValue
      _ = try await unlessMissing { [request] in try await printer.print(request, options) }
    }
    request.task = found.task.id.rawValue
    request.follow = follow && !found.isAtRest && end.map { .now < $0 } ?? true
    guard request.follow, let end else { return try await printer.print(request, options) }
    do {
      // The extra second lets the last lines arrive.
      try await withDeadline(end - .now + .seconds(1)) { [request] in try await printer.print(request, options) }
    } catch is DeadlineExceeded {}
  }
}
