import ArgumentParser
import ClientKit
import GRPCCore
import WarrenAPI
import WarrenProto

struct WatchOptions: ParsableArguments {
  @Flag(name: [.customShort("w"), .long], help: "Print the list again whenever it changes.")
  var watch = false

  /// Prints what `render` gives; with `--watch` again after each change to objects of these kinds.
  func show(_ client: WarrenClient, kinds: [Warren_V1_ObjectKind], render: () async throws -> String) async throws {
    try await LiveOutput(repeats: watch).show(after: client.changes(kinds: kinds), render)
  }

  /// The same on a connection of its own.
  func show(
    _ options: ClientSettings, kinds: [Warren_V1_ObjectKind], render: (WarrenClient) async throws -> String
  ) async throws {
    try await options.withClient { client in try await show(client, kinds: kinds) { try await render(client) } }
  }

  /// The same for data that no event reports, which is read again at each interval.
  func poll(every interval: Duration = .seconds(1), _ render: () async throws -> String) async throws {
    try await LiveOutput(repeats: watch).poll(every: interval, render)
  }
}
