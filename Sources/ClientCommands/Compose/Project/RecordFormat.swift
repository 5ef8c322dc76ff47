import ClusterModel
import CommandKit
import SwiftProtobuf

/// Compose's `--format`. Of Go's templates it knows `{{.Field}}`, `{{json .Field}}` and `{{json .}}`.
enum RecordFormat {
  /// For the commands that take no template.
  enum Plain: String, Choice { case table, pretty, json }

  static func render(_ records: [Google_Protobuf_Struct], template: String) throws -> String {
    let template = template.replacing("\\t", with: "\t").replacing("\\n", with: "\n")
    guard template.hasPrefix("table") else { return try records.map { try expand(template, $0) + "\n" }.joined() }
    let columns = template.dropFirst("table".count).drop { $0 == " " }.split(separator: "\t").map(String.init)
    let header = columns.map { column in
      column.replacing(/\{\{[^.}]*\.(\w*) *\}\}/) { $0.1 == "RunningFor" ? "CREATED" : $0.1.uppercased() }
    }
    return TextTable.render(header: header, rows: try records.map { row in try columns.map { try expand($0, row) } })
  }

  static func json(_ records: [Google_Protobuf_Struct]) throws -> String {
    try json(Google_Protobuf_Value(listValue: .init(values: records.map { .init(structValue: $0) })))
  }

  /// Protobuf would print 80 as 80.0, which Go does not read as an integer.
  private static func json(_ value: Google_Protobuf_Value) throws -> String {
    switch value.kind {
    case .numberValue(let number): return "\(Int64(number))"
    case .listValue(let list): return "[\(try list.values.map(json).joined(separator: ","))]"
    case .structValue(let record):
      let fields = try record.fields.sorted(on: \.key).map { "\"\($0.key)\":\(try json($0.value))" }
      return "{\(fields.joined(separator: ","))}"
    default: return try Output.json(value)
    }
  }

  private static func expand(_ template: String, _ record: Google_Protobuf_Struct) throws -> String {
    try template.replacing(/\{\{(.*?)\}\}/) { match -> String in
      guard let action = match.1.wholeMatch(of: /\s*(json\s+)?\.(\w*)\s*/),
        let value = action.2.isEmpty ? .init(structValue: record) : record[String(action.2)]
      else {
        let fields = record.fields.keys.sorted().joined(separator: ", ")
        throw WarrenError(.invalidArgument, "--format does not support \(match.0); use {{.FIELD}} with \(fields)")
      }
      guard action.1 == nil, case .stringValue(let text) = value.kind else { return try json(value) }
      return TextTable.singleLine(text)
    }
  }
}
