import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct AuditCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "audit", abstract: "List who changed the cluster, read its data, or was refused.",
    discussion: example(
      "warren audit --since 7d", "warren audit --by ci --stack shop",
      note: "The last \(AuditRecord.mostKept) calls and \(AuditRecord.mostRefusals) refusals are kept."))

  @Option(help: "Only since a time or for an age, for example 7d.", transform: TimeText.parseAllowingLocal)
  var since: Google_Protobuf_Timestamp?
  @Option(help: ArgumentHelp("Only this context, by its name or serial number, or this Unix user.", valueName: "name"))
  var by = ""
  @Option(help: ArgumentHelp("Only calls about this stack.", valueName: "name")) var stack = ""
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  private struct Row: ListDisplayable {
    static let header = ["TIME", "CALLER", "ACTION", "OBJECT", "RESULT", "DETAIL"]
    static let emptyText = "No records found"
    let record: Warren_V1_AuditRecord
    /// Whether to show the certificate's serial number, which is needed if several contexts share the caller's name.
    let showsSerial: Bool

    var identifier: String { record.id }

    var cells: [String] {
      let detail = [record.command, record.reason].filter { !$0.isEmpty }.joined(separator: ": ")
      let caller = showsSerial ? "\(record.caller) (\(record.serial))" : record.caller
      return [
        TimeText.wholeSeconds(record.meta.createdAt), caller, record.action, record.object.orDash,
        record.result == .ok && record.accepted ? "accepted" : "\(record.result)", detail.orDash,
      ]
    }
  }

  func run() async throws {
    let request = Warren_V1_ListAuditRequest.with {
      if let since { $0.since = since }
      $0.by = by
      $0.stack = stack
    }
    let records = try await options.withClient { try await $0.audit(request, options.callOptions) }
    let serials = Dictionary(grouping: records, by: \.caller).mapValues { Set($0.map(\.serial)).subtracting([""]) }
    let rows = records.map { Row(record: $0, showsSerial: !$0.serial.isEmpty && serials[$0.caller]?.count != 1) }
    try format.print(records, rows: rows)
  }
}
