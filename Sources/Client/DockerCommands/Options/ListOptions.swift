import ArgumentParser
import ClusterModel
import CommandKit
import Glibc
import SwiftProtobuf
import Takeover

/// The options that Docker's lists share: `--filter`, `--format` and `--quiet`.
struct ListOptions: ParsableArguments {
  /// One line of a list.
  struct Row {
    var record: Google_Protobuf_Struct
    /// The values that each filter is compared with, by the filter's key.
    let attributes: [String: [String]]
  }

  @Option(name: .shortAndLong, help: ArgumentHelp("Only those that match (repeatable).", valueName: "key=value"))
  var filter: [String] = []
  @Option(help: "table, json, or a template such as '{{.ID}}'.") var format = "table"
  @Flag(name: .shortAndLong, help: "Print ids only.") var quiet = false
  @Flag(help: "Shorten nothing.") var noTrunc = false

  func hasFilter(_ key: String) -> Bool { filter.contains { $0.keyAndValue.key == key } }

  /// - Parameters:
  ///   - keys: the filter keys that the list supports.
  ///   - columns: the fields of the table, and their titles.
  func print(
    _ rows: [Row], filters keys: [String], id: String = "ID", columns: KeyValuePairs<String, String>
  ) throws {
    try print(rows, filters: keys, id: id, columns: columns.map { ($0.key, $0.value) })
  }

  func print(_ rows: [Row], filters keys: [String], id: String = "ID", columns: [(key: String, value: String)]) throws {
    try print(records: try select(rows, keys).map(\.record), id: id, columns: columns)
  }

  /// Prints records that have been filtered already.
  func print(records: [Google_Protobuf_Struct], id: String = "ID", columns: [(key: String, value: String)]) throws {
    let table = "table " + columns.map { "{{.\($0.key)}}" }.joined(separator: "\t")
    let template = quiet ? "{{.\(id)}}" : ["table": table, "": table, "json": "{{json .}}"][format] ?? format
    let titles = Dictionary(columns.map { ($0.key, $0.value) }) { $1 }
    Terminal.write(try RecordFormat.render(records, template: template, titles: titles))
  }

  /// Applies the filters. As in Docker, all `label` filters must match, and at least one value of each other key.
  func select(_ rows: [Row], _ keys: [String]) throws -> [Row] {
    try Dictionary(grouping: filter.map(\.keyAndValue), by: \.key).reduce(rows) { rows, group in
      guard keys.contains(group.key) else {
        throw WarrenError(
          .invalidArgument, "the filter \(group.key.quoted) is not supported; use \(keys.joined(separator: ", "))")
      }
      let tests = try group.value.map { try Self.test(group.key, $0.value) }
      return rows.filter { row in
        let results = tests.map { row.attributes[group.key, default: []].contains(where: $0) }
        return group.key == "label" ? !results.contains(false) : results.contains(true)
      }
    }
  }

  private static func test(_ key: String, _ wanted: String) throws -> (String) -> Bool {
    switch key {
    case "name":
      guard let pattern = try? Regex(wanted) else {
        throw WarrenError(.invalidArgument, "the filter name=\(wanted.quoted) is not a valid regex; correct it")
      }
      return { $0.contains(pattern) }
    case "id": return { $0.hasPrefix(wanted) }
    case "reference": return { fnmatch(wanted, $0, FNM_PATHNAME) == 0 }
    case "ancestor": return { $0.isSameImage(as: wanted) }
    case "dangling": return { $0 == FlagTable.boolean(wanted)?.description }
    default: return { $0 == wanted }
    }
  }
}

extension [String: String] {
  /// The strings that a `label` filter can match: each key, and each `key=value`.
  var labelAttributes: [String] { flatMap { [$0.key, "\($0.key)=\($0.value)"] } }
}
