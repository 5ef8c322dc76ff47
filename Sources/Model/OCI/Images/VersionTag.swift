/// A tag that has a version, such as `16.3`, `v1.27.2-alpine`, `version-6.4.16`, `4.0.1-ls220` or `2025-06-03`.
package struct VersionTag: Sendable {
  /// A tag's pattern without its version numbers. Only tags with the same pattern can be compared.
  private struct Shape: Equatable {
    var prefix: Substring
    var numberCount: Int
    var isDate: Bool
    /// The parts of the tag after the version, with build numbers and commit ids masked. Other text, such as `pg16`, is
    /// kept even if it contains digits, because it names a variant of the image.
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
    // A word followed by a single number, as in `pr-123`, is more often a pull request or a commit than a version.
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

  /// The major version. All date tags have major version 0, so that a new year does not count as a major upgrade.
  private var major: Int { shape.isDate ? 0 : numbers[0] }

  package func hasMajor(of other: Self) -> Bool { major == other.major }

  /// The possible upgrades of this tag: the newest later tag of each major version, highest first.
  /// - Returns: nil if `tags` has other versions, but none follows this tag's pattern (prefix, numbers and suffix).
  package func successors(among tags: [String]) -> [Self]? {
    let others = tags.filter { $0 != text }.compactMap(Self.init)
    let comparable = others.filter(hasShape)
    if comparable.isEmpty, !others.isEmpty { return nil }
    let newer = Dictionary(grouping: comparable.filter(precedes), by: \.major)
    return newer.values.compactMap { $0.max { $0.precedes($1) } }.sorted { $1.precedes($0) }
  }

  private func precedes(_ other: Self) -> Bool { numbers.lexicographicallyPrecedes(other.numbers) }

  private func hasShape(of other: Self) -> Bool {
    // If the first number has two or more extra digits, treat it as a build number or commit id, not a major version.
    other.shape == shape && String(other.numbers[0]).count <= String(numbers[0]).count + 1
  }
}
