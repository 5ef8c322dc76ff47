import ClusterModel
import Yams

/// A value in a document, with its position. Scalars stay text as written, so the caller decides what `on` or `22:22`
/// means.
struct DocumentValue {
  struct Entry {
    let key: String
    let keyPlace: Place
    let value: DocumentValue
  }

  /// The result of a merge, which replaces the content of the YAML node.
  enum Content {
    case entries([Entry])
    case items([DocumentValue])
    /// A scalar whose variables are already expanded; nil stands for null.
    case text(String?)
  }

  let node: Node
  let file: String
  /// The value's key path, for messages.
  let name: String
  /// The scope for variables and paths; nil in a native file, which has no variables.
  var scope: ComposeScope?
  var content: Content?
  /// The maximum number of keys in one mapping. Only a broken or malicious file has more.
  private static let mostKeys = 10_000

  var place: Place { Place(file: file, node.mark) }

  func error(_ message: String) -> DocumentError { DocumentError(place, message) }

  /// The value's YAML tag, such as `!reset` or `!override`.
  var tag: String { (node.scalar?.tag ?? node.mapping?.tag ?? node.sequence?.tag)?.description ?? "" }

  var isNull: Bool {
    if case .text(let text) = content { return text == nil }
    guard content == nil, let scalar = node.scalar, scalar.style == .plain || scalar.style == .any else { return false }
    return ["", "~", "null", "Null", "NULL"].contains(scalar.string)
  }
  var isMapping: Bool { if case .entries = content { true } else { content == nil && node.mapping != nil } }
  var isList: Bool { if case .items = content { true } else { content == nil && node.sequence != nil } }

  func replaced(by content: Content) -> DocumentValue {
    DocumentValue(node: node, file: file, name: name, scope: scope, content: content)
  }

  /// Returns a scalar with its variables expanded. A number or a Boolean is returned as it was written.
  func text() throws -> String {
    if case .text(let text?) = content { return text }
    guard content == nil, let scalar = node.scalar else { throw error("'\(name)' is a \(kind); it must be one value") }
    if isNull { throw error("'\(name)' has no value; give one, or leave it out") }
    return try scope?.expand(scalar.string, at: place) ?? scalar.string
  }

  /// Parses the scalar with `parse`, and adds the key and its position to any error.
  func text<Value>(_ parse: (String) throws -> Value) throws -> Value {
    let text = try text()
    do { return try parse(text) } catch { throw self.error("'\(name)' is not valid; \(error)") }
  }

  func choice<Value>(_ values: [(String, Value)]) throws -> Value {
    let text = try text()
    if let value = values.first(where: { $0.0 == text }) { return value.1 }
    throw error("'\(text)' is invalid for '\(name)'; use \(values.map(\.0).joined(separator: ", "))")
  }

  func integer(_ range: ClosedRange<Int> = 0...Int(Int32.max)) throws -> Int {
    let text = try text()
    guard let number = Int(text), range.contains(number) else {
      throw error(
        "'\(text)' is invalid for '\(name)'; use a whole number from \(range.lowerBound) to \(range.upperBound)")
    }
    return number
  }

  func ratio() throws -> Double {
    let text = try text()
    guard let number = Double(text), (0...1).contains(number) else {
      throw error("'\(text)' is invalid for '\(name)'; use a number from 0 to 1")
    }
    return number
  }

  /// Parses a Boolean, including the YAML 1.1 words that Compose accepts, such as `yes` and `off`.
  func flag() throws -> Bool {
    let text = try text()
    if ["true", "yes", "on", "y"].contains(text.lowercased()) { return true }
    if ["false", "no", "off", "n"].contains(text.lowercased()) { return false }
    throw error("'\(text)' is invalid for '\(name)'; use true, false")
  }

  func list() throws -> [DocumentValue] {
    if case .items(let items) = content { return items }
    guard content == nil, let sequence = node.sequence else {
      throw error("'\(name)' is a \(kind); it must be a list, as in [a, b]")
    }
    return sequence.map { with($0, name) }.filter { $0.tag != "!reset" }
  }

  /// Returns a list's items, or a single value as a list of one.
  func listOrOne() throws -> [DocumentValue] { isList ? try list() : [self] }

  func texts() throws -> [String] { try list().map { value in try value.text() } }

  func texts<Value>(_ parse: (String) throws -> Value) throws -> [Value] {
    try listOrOne().map { value in try value.text(parse) }
  }

  /// Reads a list of `KEY=VALUE`, or a mapping. A key without a value yields nil.
  func pairs() throws -> [(key: String, value: String?, place: Place)] {
    if !isList {
      return try entries().map { entry in (entry.key, entry.value.isNull ? nil : try entry.value.text(), entry.keyPlace)
      }
    }
    return try list().map { value in
      let text = try value.text()
      return (text.keyAndValue.key, text.contains("=") ? text.keyAndValue.value : nil, value.place)
    }
  }

  /// Returns a mapping's entries, including those merged in with `<<`. The parser ensures that keys are unique.
  func entries(keepingResets: Bool = false) throws -> [Entry] {
    var budget = Self.mostKeys
    return try entries(&budget).filter { keepingResets || $0.value.tag != "!reset" }
  }

  func entriesByKey() throws -> [String: Entry] {
    Dictionary(try entries().map { ($0.key, $0) }) { first, _ in first }
  }

  /// Returns the entries that are not null, without Compose's `x-` extensions. A null value has no fields.
  func fields() throws -> [Entry] { isNull ? [] : try entries().filter { !$0.key.hasPrefix("x-") && !$0.value.isNull } }

  func requireKeys(among known: [String]) throws {
    for field in try fields() where !known.contains(field.key) { throw DocumentError.unknown(field, known) }
  }

  func field(_ key: String) throws -> DocumentValue? { try fields().first { $0.key == key }?.value }

  private func entries(_ budget: inout Int) throws -> [Entry] {
    if case .entries(let entries) = content { return entries }
    guard content == nil, let mapping = node.mapping else {
      throw error("'\(name)' is a \(kind); it must be a mapping, as in {key: value}")
    }
    var own: [Entry] = []
    var merged: [Entry] = []
    for (key, value) in mapping {
      budget -= 1
      if budget < 0 { throw error("'\(name)' has too many keys; at most \(Self.mostKeys) are allowed") }
      let keyPlace = Place(file: file, key.mark)
      guard let text = key.scalar?.string else {
        throw DocumentError(keyPlace, "a key must be a string, as in image: nginx")
      }
      guard text == "<<" else {
        own.append(Entry(key: text, keyPlace: keyPlace, value: with(value, name.isEmpty ? text : "\(name).\(text)")))
        continue
      }
      for source in value.sequence.map(Array.init) ?? [value] {
        merged += try with(source, source.mapping == nil ? "<<" : name).entries(&budget)
      }
    }
    var known = Set(own.map(\.key))
    return own + merged.filter { known.insert($0.key).inserted }
  }

  private func with(_ node: Node, _ name: String) -> DocumentValue {
    DocumentValue(node: node, file: file, name: name, scope: scope)
  }

  private var kind: String { isMapping ? "mapping" : isList ? "list" : "single value" }
}

extension DocumentError {
  /// Builds the error for an unknown key, and suggests the nearest of the known `keys`.
  static func unknown(_ entry: DocumentValue.Entry, _ keys: some Sequence<String>) -> DocumentError {
    let keys = keys.sorted()
    let guess = keys.map { ($0.editDistance(to: String(entry.key.prefix(80))), $0) }.min { $0 < $1 }
    let hint =
      guess.map {
        $0.0 <= max(2, entry.key.prefix(80).count / 3)
          ? "did you mean \($0.1)?" : "known are \(keys.joined(separator: ", "))"
      } ?? ""
    return DocumentError(entry.keyPlace, "unknown key '\(entry.key.prefix(80))'; \(hint)")
  }
}
