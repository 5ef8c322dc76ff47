import WarrenAPI

/// Formats a table with space-aligned columns. Cells are never truncated, because scripts read names and ids from them.
package enum TextTable {
  package struct Narrowing: Sendable {
    /// The column whose text moves to a line of its own below each row. It goes first.
    let note: String?
    /// The columns that are then dropped, in this order, until the table fits.
    let drops: [String]

    package init(note: String? = nil, drops: [String] = []) {
      self.note = note
      self.drops = drops
    }
  }

  private static let gap = 3

  /// - Parameter room: the terminal's width; nil for a pipe, which gets all columns.
  package static func render(
    header: [String], rows: [[String]], bold: Bool = false, room: Int? = nil, narrowing: Narrowing = Narrowing()
  ) -> String {
    let rows = rows.map { $0.map(singleLine) }
    let widths = header.indices.map { column in ([header] + rows).map { width($0[column]) }.max() ?? 0 }
    var columns = Array(header.indices)
    for name in [narrowing.note].compactMap(\.self) + narrowing.drops {
      guard let room, columns.reduce(-gap, { $0 + widths[$1] + gap }) > room else { break }
      columns.removeAll { header[$0] == name }
    }
    let note = header.indices.first { header[$0] == narrowing.note && !columns.contains($0) }
    func line(_ cells: [String]) -> String {
      var text = columns.map { cells[$0] + String(repeating: " ", count: widths[$0] - width(cells[$0]) + gap) }.joined()
      while text.last == " " { text.removeLast() }
      return text
    }
    var lines = [bold ? ANSI.bold(line(header)) : line(header)]
    for row in rows {
      lines.append(line(row))
      if let note, !row[note].isEmpty { lines.append("  \(row[note])") }
    }
    return lines.map { $0 + "\n" }.joined()
  }

  /// Makes text safe for one cell. Line feeds or escape sequences from a registry or a container would break the row or
  /// the terminal.
  package static func singleLine(_ text: String) -> String { SafeText.singleLine(text) }

  private static func width(_ text: String) -> Int {
    text.unicodeScalars.reduce(0) { sum, scalar in
      switch scalar.properties.generalCategory {
      case .nonspacingMark, .enclosingMark, .format: return sum
      default: break
      }
      switch scalar.value {
      case 0x1100...0x115F, 0x2E80...0xA4CF, 0xAC00...0xD7A3, 0xF900...0xFAFF, 0xFE30...0xFE6F, 0xFF00...0xFF60,
        0xFFE0...0xFFE6,
        0x1F300...0x1FAFF, 0x20000...0x3FFFD:
        return sum + 2
      default: return sum + 1
      }
    }
  }
}
