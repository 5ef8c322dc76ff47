import ClusterModel
import CommandKit
import SwiftProtobuf

/// The `--format` option of Compose and Docker: a `GoTemplate` for each record, or after `table` one for each column.
enum RecordFormat {
  /// The `--format` values of commands that do not accept a template.
  enum Plain: String, Choice { case table, pretty, json }

  /// - Parameter titles: column titles by field name. Any other column is titled with its field name in upper case.
  static func render(
    _ records: [Google_Protobuf_Struct], template: String, titles: [String: String] = ["RunningFor": "CREATED"]
  ) throws -> String {
    let template = template.replacing("\\t", with: "\t").replacing("\\n", with: "\n")
    guard template.hasPrefix("table") else {
      let line = try GoTemplate(template)
      return try records.map { try line.render($0) + "\n" }.joined()
    }
    let columns = template.dropFirst("table".count).drop { $0 == " " }.split(separator: "\t").map(String.init)
    let field = /\{\{[^.}]*\.(\w*) *\}\}/
    let header = columns.map { column in column.replacing(field) { titles[String($0.1)] ?? $0.1.uppercased() } }
    let cells = try columns.map(GoTemplate.init)
    return TextTable.render(header: header, rows: try records.map { row in try cells.map { try $0.render(row) } })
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
