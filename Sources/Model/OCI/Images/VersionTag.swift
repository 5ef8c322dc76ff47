/// A tag that begins with a version, such as `16.3` or `v1.27.2-alpine`.
package struct VersionTag: Sendable {
  private let text: String
  private let numbers: [Int]
  /// The text after the version. It names a variant, also where it has digits, as `-pg16` does.
  private let suffix: Substring

  /// Nil for a tag such as `latest`.
  package init?(_ text: String) {
    let rest = text.trimmingPrefix("v")
    let version = rest.prefix { $0.isNumber || $0 == "." }
    self.text = text
    numbers = version.split(separator: ".").compactMap { Int($0) }
    suffix = rest.dropFirst(version.count)
    guard numbers.count == version.count(where: { $0 == "." }) + 1 else { return nil }
  }

  /// The highest newer tags of the same shape: one of this major version, and one of a later major version.
  package func successors(among tags: [String]) -> (sameMajor: String?, newMajor: String?) {
    let newer = tags.compactMap(Self.init).filter { hasShape(of: $0) && numbers.lexicographicallyPrecedes($0.numbers) }
      .sorted { $0.numbers.lexicographicallyPrecedes($1.numbers) }
    return (newer.last { $0.numbers[0] == numbers[0] }?.text, newer.last { $0.numbers[0] != numbers[0] }?.text)
  }

  private func hasShape(of other: Self) -> Bool {
    // A repository may also have dates or commit ids as tags, which are no later major version of `16`.
    let isComparable = String(other.numbers[0]).count <= String(numbers[0]).count + 1
    return isComparable && other.suffix == suffix && other.numbers.count == numbers.count
      && other.text.hasPrefix("v") == text.hasPrefix("v")
  }
}
