/// A tag that has a version, such as `16.3`, `v1.27.2-alpine`, `version-6.4.16`, `4.0.1-ls220` or `2025-06-03`.
package struct VersionTag: Sendable {
  /// The form of a tag. Two tags' versions can be compared only if their shapes are equal.
  private struct Shape: Equatable {
    var prefix: Substring
    var numberCount: Int
    var isDate: Bool
    /// The parts after the version, with build numbers and commit ids masked. Any other text names a variant of the
    /// image, even if it has digits, such as `pg16`.
    var suffix: [Substring] = []
  }

  package let text: String
  private var shape: Shape
  /// The version, followed by the build numbers.
  private var numbers: [Int]

  /// Returns nil for a tag without a version, such as `latest`.
  package init?(_ text: String) {
    let prefix = text.prefix { !$0.isNumber }
    let rest = text.dropFirst(prefix.count)
    let hasDashes = rest.prefix(10).map { $0.isNumber ? "0" : $0 }.elementsEqual("0000-00-00")
    let version = hasDashes ? rest.prefix(10) : rest.prefix { $0.isNumber || $0 == "." }
    let fields = version.split(separator: hasDashes ? "-" : ".", omittingEmptySubsequences: false)
    let numbers = fields.compactMap { Int($0) }
    guard numbers.count == fields.count, let first = numbers.first else { return nil }
    let isDate = numbers.count > 1 ? (2000...2099).contains(first) : Self.isDay(version)
    // A single number after a word is more often a pull request or a commit than a version.
    guard numbers.count > 1 || isDate || ["", "v"].contains(prefix) else { return nil }
    self.text = text
    self.numbers = numbers
    shape = Shape(prefix: prefix, numberCount: numbers.count, isDate: isDate)
    for part in rest.dropFirst(version.count).split(separator: "-", omittingEmptySubsequences: false) { add(part) }
  }

  private static func isDay(_ text: Substring) -> Bool { text.count == 8 && text.hasPrefix("20") && Int(text) != nil }

  private mutating func add(_ part: Substring) {
    let word = part.prefix { !$0.isNumber }
    if ["ls", "r"].contains(word) || Self.isDay(part), let build = Int(part.dropFirst(word.count)) {
      numbers.append(build)
      shape.suffix.append(word + "#")
    } else {
      shape.suffix.append(part.count >= 7 && part.allSatisfy(\.isHexDigit) ? "@" : part)
    }
  }

  /// The major version. It is always 0 for a date, because a new year is an ordinary release.
  private var major: Int { shape.isDate ? 0 : numbers[0] }

  package func hasMajor(of other: Self) -> Bool { major == other.major }

  /// For each major version, the highest tag that is newer than this tag and has the same shape. Sorted highest first.
  /// - Returns: nil if nothing could be compared, because all other versions have other shapes.
  package func successors(among tags: [String]) -> [Self]? {
    let others = tags.filter { $0 != text }.compactMap(Self.init)
    let comparable = others.filter(hasShape)
    if comparable.isEmpty, !others.isEmpty { return nil }
    let newer = Dictionary(grouping: comparable.filter(precedes), by: \.major)
    return newer.values.compactMap { $0.max { $0.precedes($1) } }.sorted { $1.precedes($0) }
  }

  private func precedes(_ other: Self) -> Bool { numbers.lexicographicallyPrecedes(other.numbers) }

  private func hasShape(of other: Self) -> Bool {
    // A much longer number is a build number or a commit id, not a later major version of a tag such as `16`.
    other.shape == shape && String(other.numbers[0]).count <= String(numbers[0]).count + 1
  }
}
