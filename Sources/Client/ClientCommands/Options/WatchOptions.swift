import ArgumentParser
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

struct WatchOptions: ParsableArguments {
  @Flag(name: [.customShort("w"), .long], help: "Print the list again whenever it changes.")
  var watch = false

  /// Prints what `render` gives; with `--watch` again after each change to objects of these kinds.
  func show(_ client: WarrenClient, kinds: [Warren_V1_ObjectKind], render: () async throws -> String) async throws {
    try await show(after: client.changes(kinds: kinds), render)
  }

  /// The same on a connection of its own.
  func show(
    _ options: GlobalOptions, kinds: [Warren_V1_ObjectKind], render: (WarrenClient) async throws -> String
  ) async throws {
    try await options.withClient { client in try await show(client, kinds: kinds) { try await render(client) } }
  }

  /// The same for what no event tells of: it is looked at at each interval.
  func poll(every interval: Duration = .seconds(1), _ render: () async throws -> String) async throws {
    try await show(after: AsyncStream { try? await Task.sleep(for: interval) }, render)
  }

  private func show(after wakeUps: @autoclosure () -> AsyncStream<Void>, _ render: () async throws -> String)
    async throws
  {
    guard watch else { return Terminal.write(try await render()) }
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
