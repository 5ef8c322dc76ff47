import Foundation

extension ComposeFile {
  /// Renders the merged file as equivalent JSON. Paths stay as they were written.
  func json(services: [String]?) throws -> String {
    let isShown = { (entry: DocumentValue.Entry) in try services?.contains(entry.key) ?? isEnabled(entry) }
    let name = DocumentValue.Entry(key: "name", keyPlace: root.place, value: root.replaced(by: .text(project.name)))
    let sections = try root.fields().filter { $0.key != "name" && $0.key != "version" }.map { entry in
      entry.key == "services"
        ? entry.with(entry.value.replaced(by: .entries(try entry.value.entries().filter(isShown)))) : entry
    }
    return try json(root.replaced(by: .entries([name] + sections)))
  }

  private func json(_ value: DocumentValue) throws -> String {
    if value.isNull { return "null" }
    if value.isList { return "[" + (try value.list().map(json).joined(separator: ",")) + "]" }
    if value.isMapping {
      return "{" + (try value.entries().map { "\(try quoted($0.key)):\(try json($0.value))" }.joined(separator: ","))
        + "}"
    }
    let text = try value.text()
    // Quote a file mode that came from a variable: it is octal, and a JSON number would be read as decimal.
    let isNumber = Int32(text)?.description == text && (value.isLiteral || !value.name.hasSuffix(".mode"))
    let isLiteral = text == "true" || text == "false" || isNumber
    if isLiteral, value.node.scalar?.style == .plain { return text }
    return try quoted(reading.reader.keepsVariables ? text : text.replacing("$", with: "$$"))
  }

  private func quoted(_ text: String) throws -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .withoutEscapingSlashes
    return String(decoding: try encoder.encode(text), as: UTF8.self)
  }
}
