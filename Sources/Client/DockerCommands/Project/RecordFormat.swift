import ClusterModel
import CommandKit
import SwiftProtobuf

/// The `--format` option of Compose and Docker. The supported Go templates are `{{.Field.Field}}`, `{{index .Field
/// "key"}}`, `{{index .Field 0}}`, `{{.Label "key"}}` and `{{.}}`, each optionally after `json`.
struct RecordFormat {
  /// The `--format` values of commands that do not accept a template.
  enum Plain: String, Choice { case table, pretty, json }

  // Stored, because Swift compiles a regular expression each time that its literal is evaluated.
  private let braces = /\{\{(.*?)\}\}/
  private let action = /\s*(json\s+)?(.*?)\s*/
  private let label = /\.Label\s+"([^"]*)"/
  private let indexByKey = /index\s+(\S+)\s+"([^"]*)"/
  private let indexByPosition = /index\s+(\S+)\s+(\d+)/
  private let fieldPath = /\.[\w.]*/

  /// - Parameter titles: column titles by field name. Any other column is titled with its field name in upper case.
  static func render(
    _ records: [Google_Protobuf_Struct], template: String, titles: [String: String] = ["RunningFor": "CREATED"]
  ) throws -> String {
    let template = template.replacing("\\t", with: "\t").replacing("\\n", with: "\n")
    let expand = RecordFormat().expand
    guard template.hasPrefix("table") else { return try records.map { try expand(template, $0) + "\n" }.joined() }
    let columns = template.dropFirst("table".count).drop { $0 == " " }.split(separator: "\t").map(String.init)
    let field = /\{\{[^.}]*\.(\w*) *\}\}/
    let header = columns.map { column in column.replacing(field) { titles[String($0.1)] ?? $0.1.uppercased() } }
    return TextTable.render(header: header, rows: try records.map { row in try columns.map { try expand($0, row) } })
  }

  private func expand(_ template: String, _ record: Google_Protobuf_Struct) throws -> String {
    try template.replacing(braces) { match -> String in
      guard let action = match.1.wholeMatch(of: action), let value = value(of: action.2, in: record) else {
        let fields = record.fields.keys.sorted().joined(separator: ", ")
        throw WarrenError(.invalidArgument, "--format does not support \(match.0); use {{.FIELD}} with \(fields)")
      }
      guard action.1 == nil, case .stringValue(let text) = value.kind else { return try Output.json(value) }
      return TextTable.singleLine(text)
    }
  }

  private func value(of expression: Substring, in record: Google_Protobuf_Struct) -> Google_Protobuf_Value? {
    if let label = expression.wholeMatch(of: label), let labels = record["Labels"]?.stringValue {
      let pair = labels.split(separator: ",").first { $0.hasPrefix("\(label.1)=") }
      return .init(stringValue: pair.map { String($0).keyAndValue.value } ?? "")
    }
    if let index = expression.wholeMatch(of: indexByKey) {
      return value(of: index.1, in: record).map { $0.structValue[String(index.2)] ?? "" }
    }
    if let index = expression.wholeMatch(of: indexByPosition), let position = Int(index.2) {
      return value(of: index.1, in: record)?.listValue.values.dropFirst(position).first
    }
    guard expression.wholeMatch(of: fieldPath) != nil else { return nil }
    return expression.split(separator: ".").reduce(.init(structValue: record)) { $0?.structValue[String($1)] }
  }
}

extension Google_Protobuf_Value {
  init(_ text: String) { self.init(stringValue: text) }
  init(_ flag: Bool) { self.init(boolValue: flag) }
  init(_ number: some BinaryInteger) { self.init(numberValue: Double(number)) }
  init(list: [Google_Protobuf_Value]) { self.init(listValue: .init(values: list)) }
  init(texts: [String]) { self.init(list: texts.map { .init($0) }) }
  init(texts: [String: String]) { self.init(structValue: .init(texts: texts)) }
  init(fields: [String: Google_Protobuf_Value]) { self.init(structValue: .init(fields: fields)) }
}
