import CommandKit

/// Prints a command's output once or, if `repeats` is set, again whenever the output changes.
package struct LiveOutput {
  package let repeats: Bool

  package init(repeats: Bool) {
    self.repeats = repeats
  }

  /// Renders the text again at each interval.
  package func poll(every interval: Duration = .seconds(1), _ render: () async throws -> String) async throws {
    try await show(after: AsyncStream { try? await Task.sleep(for: interval) }, render)
  }

  package func show(after wakeUps: @autoclosure () -> AsyncStream<Void>, _ render: () async throws -> String)
    async throws
  {
    guard repeats else { return Terminal.write(try await render()) }
    Terminal.endWithReader()
    var shown = ""
    func redraw() async throws {
      let text = try await render()
      guard text != shown else { return }
      try Terminal.show((Terminal.Stream.output.takesStyles ? ANSI.clearScreen : shown.isEmpty ? "" : "\n") + text)
      shown = text
    }
    try await redraw()
    for await _ in wakeUps() { try await redraw() }
  }
}
