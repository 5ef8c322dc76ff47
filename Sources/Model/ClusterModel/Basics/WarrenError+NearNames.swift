extension WarrenError {
  /// The error with the names that the user may have meant, placed before its advice.
  package func suggesting(_ names: some Sequence<String>, for text: String) -> WarrenError {
    let near = Self.names(among: Array(names), near: text).sorted().prefix(3)
    guard !near.isEmpty, let advice = message.lastIndex(of: ";") else { return self }
    var error = self
    error.message.replaceSubrange(advice...advice, with: "; did you mean \(near.joined(separator: " or "))?")
    return error
  }

  /// Prefers a name that lacks only its stack's prefix, or that a task or a Compose container has, to a misspelling.
  private static func names(among names: [String], near text: String) -> [String] {
    func plain(_ name: String) -> String { String(name.lowercased().map { "_.".contains($0) ? "-" : $0 }) }
    let wanted = plain(text)
    let withoutSlot = wanted.lastIndex(of: "-").map { String(wanted[..<$0]) }
    let related = names.filter { plain($0) == wanted || plain($0).hasSuffix("-\(wanted)") || plain($0) == withoutSlot }
    guard related.isEmpty else { return related }
    // Swapped letters count as one mistake.
    let distances = names.map(plain).map { $0.sorted() == wanted.sorted() ? 1 : $0.editDistance(to: wanted) }
    let limit = min(distances.min() ?? 0, wanted.count > 5 ? 2 : 1)
    return zip(names, distances).filter { $0.1 <= limit }.map(\.0)
  }
}
