import CommandKit
import NodeDaemon
import SwiftProtobuf

enum DoctorReport {
  private struct Row: ListDisplayable {
    static let header = ["CHECK", "STATUS", "DETAIL"]
    static let emptyText = "Nothing to check"

    let check: DoctorCheck

    var cells: [String] { [check.name, check.outcome.rawValue, check.detail] }
    var identifier: String { check.name }
  }

  /// - Parameter quiet: whether to print only the names of the checks that did not pass.
  static func render(_ checks: [DoctorCheck], format: OutputFormat, quiet: Bool, bold: Bool = false) throws -> String {
    let shown = quiet ? checks.filter { $0.outcome != .ok } : checks
    let list = try Output.render(
      shown.map(message), rows: shown.map(Row.init), format: format, quiet: quiet, bold: bold)
    // Print the fixes below the table. In a table column, one long detail would push all fixes off the screen.
    let fixes = checks.filter { !$0.fix.isEmpty }.map { "  \(TextTable.singleLine("\($0.name): \($0.fix)"))\n" }
    return format != .table || quiet || fixes.isEmpty ? list : list + "\nTo fix:\n" + fixes.joined()
  }

  private static func message(_ check: DoctorCheck) -> Google_Protobuf_Struct {
    .init(texts: ["name": check.name, "outcome": check.outcome.rawValue, "detail": check.detail, "fix": check.fix])
  }
}
