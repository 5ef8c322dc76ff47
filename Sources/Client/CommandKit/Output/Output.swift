package import SwiftProtobuf
import WarrenAPI
import Yams

/// Formats API messages for printing. All commands use it.
package enum Output {
  /// Renders a list. JSON and YAML are arrays of the API's messages; `quiet` prints one identifier per line.
  /// - Parameter room: the width of the terminal that a table has to fit.
  package static func render<Row: ListDisplayable>(
    _ payload: [some Message], rows: [Row], format: OutputFormat, quiet: Bool = false, bold: Bool = false,
    room: Int? = nil
  ) throws -> String {
    switch format {
    case .json: return PrettyJSON.format(try array(payload)) + "\n"
    // Convert each item separately, because the YAML library takes quadratic time in the length of a document.
    case .yaml: return try payload.isEmpty ? yaml("[]") : payload.map { try yaml(try array([$0])) }.joined()
    case .table where quiet: return rows.map { $0.identifier + "\n" }.joined()
    case .table where rows.isEmpty: return Row.emptyText + "\n"
    case .table:
      return TextTable.render(
        header: Row.header, rows: rows.map(\.cells), bold: bold, room: room, narrowing: Row.narrowing)
    }
  }

  /// Renders one object. `text` is its human-readable form.
  package static func render(_ message: some Message, text: String, format: OutputFormat) throws -> String {
    switch format {
    case .json: PrettyJSON.format(try json(message)) + "\n"
    case .yaml: try yaml(try json(message))
    case .table: SafeText.lines(text)
    }
  }

  /// Renders one item of a stream: JSON as one line, YAML as a document of its own.
  package static func renderItem(_ message: some Message, text: String, format: OutputFormat) throws -> String {
    switch format {
    case .json: try json(message) + "\n"
    case .yaml: "---\n" + (try yaml(try json(message)))
    case .table: text
    }
  }

  package static func json(_ message: some Message) throws -> String {
    // Write a `Struct` by hand. SwiftProtobuf would shuffle its fields, and print 80 as 80.0, which Go programs reject.
    if let object = message as? Google_Protobuf_Struct {
      let fields = try object.fields.sorted { $0.key < $1.key }.map {
        "\(try json(Google_Protobuf_Value(stringValue: $0.key))):\(try json($0.value))"
      }
      return "{\(fields.joined(separator: ","))}"
    }
    switch (message as? Google_Protobuf_Value)?.kind {
    case .numberValue(let number): if let whole = Int64(exactly: number) { return String(whole) }
    case .listValue(let list): return try array(list.values)
    case .structValue(let object): return try json(object)
    default: break
    }
    var options = JSONEncodingOptions()
    options.useDeterministicOrdering = true
    return SafeText.escaped(try message.jsonString(options: options))
  }

  package static func array(_ messages: [some Message]) throws -> String {
    "[" + (try messages.map(json).joined(separator: ",")) + "]"
  }

  /// Converts JSON to block-style YAML. It parses the JSON as YAML, which works because YAML is a superset of JSON.
  package static func yaml(_ json: String) throws -> String {
    // The basic resolver skips inferring each value's YAML type (tag). That is safe, because no tags are printed.
    guard let node = try Yams.compose(yaml: json, .basic) else { return "" }
    return SafeText.escaped(try Yams.serialize(node: blockStyle(node), width: -1, allowUnicode: true))
  }

  private static func blockStyle(_ node: Node) -> Node {
    switch node {
    case .scalar(let scalar): return .scalar(plainIfSafe(scalar))
    case .sequence(var sequence):
      let items = sequence.map(blockStyle)
      sequence = Node.Sequence(items, sequence.tag, items.isEmpty ? .flow : .block)
      return .sequence(sequence)
    case .mapping(let mapping):
      let pairs = mapping.map { (blockStyle($0.key), blockStyle($0.value)) }
      return .mapping(Node.Mapping(pairs, mapping.tag, pairs.isEmpty ? .flow : .block))
    case .alias: return node
    }
  }

  /// Removes the quotes from a JSON string if YAML reads the unquoted text as the same string.
  private static func plainIfSafe(_ scalar: Node.Scalar) -> Node.Scalar {
    guard scalar.style == .doubleQuoted,
      !scalar.string.unicodeScalars.contains(where: { $0 != "\n" && SafeText.isUnsafe($0) }),
      isReadAsString(scalar.string)
    else {
      return scalar
    }
    return Node.Scalar(scalar.string, scalar.tag, .any)
  }

  private static func isReadAsString(_ text: String) -> Bool {
    // Fast path that skips Yams's seven regular expressions. Text that starts with a letter is a string to YAML unless
    // it is a short keyword such as "yes", "null" or "false", possibly followed by a line break.
    if let first = text.first, first.isLetter, text.count > 6 || !"fnotyFNOTY".contains(first) { return true }
    return Resolver.default.resolveTag(of: .scalar(.init(text, .implicit, .plain))) == .str
  }
}

extension Google_Protobuf_Struct {
  package init(texts: [String: String]) { self.init(fields: texts.mapValues { .init(stringValue: $0) }) }
}
