/// Splits a program's output into lines, and truncates very long ones.
struct LineSplitter {
  private static let longestLine = 64 << 10
  private var partial: [UInt8] = []

  /// - Returns: the lines that are now complete, without the empty ones.
  mutating func add(_ bytes: [UInt8]) -> [String] {
    var lines = (partial + bytes).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    partial = Array(lines.removeLast().prefix(Self.longestLine))
    return lines.filter { !$0.isEmpty }.map { String(decoding: $0, as: UTF8.self) }
  }
}
