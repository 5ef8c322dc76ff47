import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct OperationList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List running operations, and the last finished ones.",
    discussion: example("warren operation list", "warren operation list --watch"), aliases: ["ls"])

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static let header = ["ID", "OPERATION", "STATE", "AGE", "DETAIL"]
    static let emptyText = "No operations found"

    let identifier: String
    let cells: [String]

    init(_ answer: Warren_V1_Operation) throws {
      let operation = try ClusterOperation(wire: answer)
      var detail = operation.failure?.message ?? answer.progress
      if answer.totalBytes > 0 {
        detail += ", \(ByteCount.text(answer.doneBytes)) of \(ByteCount.text(max(answer.totalBytes, answer.doneBytes)))"
      }
      if detail.isEmpty {
        let remarks = operation.findings.filter { $0.kind == .kept || $0.severity == .warning }
        detail = remarks.first.map { $0.text + (remarks.count > 1 ? " (and \(remarks.count - 1) more)" : "") } ?? "-"
      }
      identifier = answer.id
      cells = [answer.id, operation.title, "\(operation.state)", TimeText.age(of: answer.meta.createdAt), detail]
    }
  }

  func run() async throws {
    try await options.withClient { client in
      try await watching.poll {
        let operations = try await client.allOperations(options.callOptions)
        return try format.render(operations, rows: try operations.map(Row.init))
      }
    }
  }
}
