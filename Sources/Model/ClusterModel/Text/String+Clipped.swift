extension String {
  /// The string cut to at most `limit` bytes, at a character boundary, and ending in an ellipsis if anything was cut.
  package func clipped(toBytes limit: Int) -> String {
    if utf8.count <= limit { return self }
    var text = ""
    for character in self {
      if text.utf8.count + character.utf8.count + 3 > limit { break }
      text.append(character)
    }
    return text + "…"
  }
}

extension String {
  /// The string without a final full stop, for embedding another program's message in a longer one.
  package var withoutFullStop: String { hasSuffix(".") ? String(dropLast()) : self }
}
