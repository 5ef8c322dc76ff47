import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct BackupList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the destinations, with the last good backup of each volume.",
    discussion: example("warren backup list", note: "'warren backup snapshots' lists the earlier backups too."),
    aliases: ["ls"])

  private struct Row: ListDisplayable {
    static let header = ["NAME", "NODE", "METHOD", "LAST GOOD", "SIZE", "STATE", "NOTE"]
    static let emptyText = "No backup destinations found"

    let entry: Warren_V1_BackupStatus.Entry

    var identifier: String { entry.name }
    var cells: [String] {
      let record = entry.record
      let method = entry.method == .unspecified ? "" : "\(entry.method)"
      let last = record.hasSucceededAt ? "\(TimeText.age(of: record.succeededAt)) ago" : ""
      let size = record.snapshotID.isEmpty ? "" : ByteCount.text(record.sizeBytes)
      return [entry.name, entry.nodeID, method, last, size, entry.state].map(\.orDash) + [entry.reason]
    }
  }

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws {
    try await options.withClient { client in
      try await watching.poll { try render(try await client.backups(options.callOptions)) }
    }
  }

  private func render(_ all: [Warren_V1_BackupStatus]) throws -> String {
    guard format.output == .table, !all.isEmpty else {
      return try format.render(all, rows: [Row]())
    }
    if format.quiet { return all.map { "\($0.destination.name)\n" }.joined() }
    return try all.map { status in
      let table = try format.render(status.entries, as: Row.init)
      return SafeText.lines("\(status.destination.name)\n\(status.settings)\n") + table
    }.joined(separator: "\n")
  }
}
