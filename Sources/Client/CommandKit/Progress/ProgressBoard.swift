import Synchronization

/// Shows several progress lines at once on a terminal. Concurrent tasks can each update their own line.
package final class ProgressBoard: Sendable {
  private struct State {
    var lines: [String]
    var isDrawn = false
  }

  /// The terminal's width, or nil if lines cannot be redrawn because there is no terminal or it has too few rows.
  let terminalWidth: Int?
  let write: @Sendable (String) -> Void
  private let state: Mutex<State>

  init(count: Int, terminalWidth: Int?, write: @escaping @Sendable (String) -> Void) {
    self.terminalWidth = terminalWidth
    self.write = write
    state = Mutex(State(lines: Array(repeating: "", count: count)))
  }

  package static func standardError(count: Int) -> ProgressBoard {
    let size = Terminal.Stream.error.takesStyles ? Terminal.size(of: .error) : nil
    let width = size.flatMap { count < Int($0.rows) ? Int($0.columns) : nil }
    return ProgressBoard(count: count, terminalWidth: width) { Terminal.write($0, to: .error) }
  }

  func draw(_ line: String, at index: Int) {
    state.withLock { state in
      state.lines[index] = line
      redraw(&state, above: [])
    }
  }

  /// Prints a permanent line above the progress lines.
  func tell(_ text: String) { state.withLock { redraw(&$0, above: [text]) } }

  private func redraw(_ state: inout State, above: [String]) {
    let up = state.isDrawn ? ANSI.up(state.lines.count) : ""
    write(up + (above + state.lines).map { ANSI.clearLine + $0 + "\n" }.joined())
    state.isDrawn = true
  }
}
