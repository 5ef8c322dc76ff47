import Foundation

/// The query parameter `filters`: `{"key": {"value": true}}`, or `{"key": ["value"]}` from older clients.
package struct Filters: Sendable {
  package struct Invalid: Error {
    package let message: String

    package init(message: String) { self.message = message }
  }

  private let values: [String: [String]]
  /// Filters that are ignored. Docker's own client sends them, and they have no meaning here.
  private static let moot: Set = ["_up-to-date", "runtime"]

  package init(_ values: [String: [String]]) { self.values = values }

  package init(json: String?) throws(Invalid) {
    let parsed = try? JSONSerialization.jsonObject(with: Data((json == "" ? "{}" : json ?? "{}").utf8))
    let values = (parsed as? [String: Any])?.mapValues {
      $0 as? [String] ?? ($0 as? [String: Bool])?.filter(\.value).map(\.key)
    }
    guard let values, values.values.allSatisfy({ $0 != nil }) else {
      throw Invalid(message: #"filters is not {"key": {"value": true}}"#)
    }
    self.values = values.compactMapValues(\.self).filter { !$0.value.isEmpty && !Self.moot.contains($0.key) }
  }

  package func has(_ key: String) -> Bool { values[key] != nil }

  /// Separates a filter that no attribute of a document can answer from the others.
  package func taking(_ key: String) -> (values: [String], rest: Filters) {
    (values[key] ?? [], Filters(values.filter { $0.key != key }))
  }

  package func asks(_ key: String, for anyOf: [String]) -> Bool {
    values[key]?.contains(where: anyOf.contains) ?? false
  }

  package func apply(to documents: [DockerDocument]) throws(Invalid) -> [DockerDocument] {
    if let first = documents.first,
      let key = values.keys.first(where: { first.attributes[$0] == nil && !["id", "name", "label"].contains($0) })
    {
      throw Invalid(message: "invalid filter '\(key.prefix(80))'")
    }
    return documents.filter(matches)
  }

  /// Whether the document matches all label filters, and at least one value of every other filter.
  package func matches(_ document: DockerDocument) -> Bool {
    values.allSatisfy { key, wanted in
      switch key {
      case "id": document.attributes[key, default: [document.id]].contains { wanted.contains(where: $0.hasPrefix) }
      case "name" where document.isOfSwarm: wanted.contains { document.name.lowercased().hasPrefix($0.lowercased()) }
      case "name":
        document.attributes[key, default: [document.name]].contains { name in
          wanted.contains { Self.name(name, matches: $0) }
        }
      case "label":
        wanted.allSatisfy { label in document.labels.contains { label == $0.key || label == "\($0.key)=\($0.value)" } }
      default: document.attributes[key]?.contains(where: wanted.contains) ?? false
      }
    }
  }

  /// Docker takes a regular expression, with or without the name's leading slash. Only its anchors count here, because
  /// a container could stall the daemon with a pattern that backtracks.
  private static func name(_ name: String, matches pattern: String) -> Bool {
    let (isAtStart, isAtEnd) = (pattern.hasPrefix("^") || pattern.hasPrefix("/"), pattern.hasSuffix("$"))
    let text = pattern.trimmingPrefix("^").trimmingPrefix("/?").trimmingPrefix("/").dropLast(isAtEnd ? 1 : 0)
    if isAtStart { return isAtEnd ? name == text : name.hasPrefix(text) }
    return isAtEnd ? name.hasSuffix(text) : name.contains(text)
  }
}
