import ClusterModel
import CommandKit
import Foundation
import SwiftProtobuf
import WarrenAPI

/// The `--format` option of Compose and Docker: a `GoTemplate` for each record, or after `table` one for each column.
enum RecordFormat {
  /// The `--format` values of commands that do not accept a template.
  enum Plain: String, Choice { case table, pretty, json }

  /// Prints the objects of an `inspect` command.
  static func print(inspected records: [Google_Protobuf_Struct], format: String?) throws {
    guard let format, format != "json" else {
      return Terminal.line(PrettyJSON.format(SafeText.escaped(try Output.array(records))))
    }
    let line = try GoTemplate(unescaped(format))
    Terminal.write(try records.map { try line.render($0) + "\n" }.joined())
  }

  /// Renders the rows of a list. If a row's `Labels` are a map, they become text, and `.Label` looks them up.
  /// - Parameter titles: column titles by field name. Any other column is titled with its field name in upper case.
  static func render(
    _ records: [Google_Protobuf_Struct], template: String, titles: [String: String] = ["RunningFor": "CREATED"]
  ) throws -> String {
    let template = unescaped(template)
    guard template.hasPrefix("table") else {
      let line = try GoTemplate(template)
      return try records.map { try render($0, by: line) + "\n" }.joined()
    }
    let columns = template.dropFirst("table".count).drop { $0 == " " }.split(separator: "\t").map(String.init)
    let field = /\{\{[^.}]*\.(\w*) *\}\}/
    // The title of a label's column is the last part of its key.
    let label = /\{\{ *\.Label +"(?:[^"]*\.)?([^".]*)" *\}\}/
    let header = columns.map { column in
      column.replacing(label) { $0.1.replacing(/[-_]/, with: " ") }
        .replacing(field) { titles[String($0.1)] ?? $0.1.uppercased() }
    }
    let cells = try columns.map(GoTemplate.init)
    return TextTable.render(header: header, rows: try records.map { row in try cells.map { try render(row, by: $0) } })
  }

  private static func render(_ row: Google_Protobuf_Struct, by template: GoTemplate) throws -> String {
    guard case .structValue(let labels)? = row["Labels"]?.kind else { return try template.render(row) }
    var flat = row
    flat["Labels"] = .init(labels.fields.map { "\($0.key)=\($0.value.stringValue)" }.sorted().joined(separator: ","))
    return try template.render(flat, labels: labels)
  }

  private static func unescaped(_ template: String) -> String {
    template.replacing("\\t", with: "\t").replacing("\\n", with: "\n")
  }
}

extension Google_Protobuf_Struct {
  /// Converts a document of `DockerObjects`.
  init(document: [String: Any]) throws {
    try self.init(jsonUTF8Data: JSONSerialization.data(withJSONObject: document))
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
