/// Shows progress on standard error. On a terminal it redraws one line; otherwise it prints a line for each change.
package struct ProgressPrinter {
  private let terminalWidth: Int?
  private let write: (String) -> Void
  /// The shared multi-line display and this printer's row in it; nil if this printer draws alone.
  private let lane: (board: ProgressBoard, index: Int)?
  private var drawn = ""
  private var lastCount = ""

  init(terminalWidth: Int?, write: @escaping (String) -> Void) {
    self.terminalWidth = terminalWidth
    self.write = write
    lane = nil
  }

  /// Creates a printer that draws row `index` of a multi-line progress display.
  package init(on board: ProgressBoard, at index: Int) {
    terminalWidth = board.terminalWidth
    write = board.write
    lane = (board, index)
  }

  package static func standardError() -> ProgressPrinter {
    let width = Terminal.Stream.error.takesStyles ? Terminal.size(of: .error).map { Int($0.columns) } ?? 80 : nil
    return ProgressPrinter(terminalWidth: width) { Terminal.write($0, to: .error) }
  }

  /// Shows the overall progress: as a bar on a terminal, and elsewhere as a line whenever `count` changes.
  package mutating func show(name: String, done: Int, of total: Int, count: String, reason: String?) {
    guard let terminalWidth else {
      if count != lastCount { write("\(name): \(count)\n") }
      lastCount = count
      return
    }
    let cells = 20
    let filled = total == 0 ? cells : min(cells, cells * done / total)
    let bar = String(repeating: "█", count: filled) + String(repeating: "░", count: cells - filled)
    let line = "\(name) [\(bar)] \(count)" + (reason.map { "  \($0)" } ?? "")
    redraw(String(TextTable.singleLine(line).prefix(max(20, terminalWidth - 1))))
  }

  /// Prints a line about one task. On a terminal, which shows a progress bar, it is printed only if `matters` is true.
  package mutating func change(_ text: String, matters: Bool = false) {
    if terminalWidth == nil {
      write(TextTable.singleLine(text) + "\n")
    } else if matters, let lane {
      lane.board.tell(TextTable.singleLine(text))
    } else if matters {
      write(ANSI.clearLine + TextTable.singleLine(text) + "\n")
      drawn = ""
    }
  }

  package mutating func finish() {
    if terminalWidth != nil, !drawn.isEmpty, lane == nil { write("\n") }
    drawn = ""
  }

  private mutating func redraw(_ line: String) {
    guard line != drawn else { return }
    if let lane {
      drawn = line
      return lane.board.draw(line, at: lane.index)
    }
    write(ANSI.clearLine + line)
    drawn = line
  }
}
