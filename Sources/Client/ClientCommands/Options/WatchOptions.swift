import ArgumentParser
import ClientKit
import GRPCCore
import WarrenAPI
import WarrenProto

struct WatchOptions: ParsableArguments {
  @Flag(name: [.customShort("w"), .long], help: "Print the list again whenever it changes.")
  var watch = false

  /// Prints the result of `render`. With `--watch`, prints it again whenever an object of one of `kinds` changes.
  func show(_ client: WarrenClient, kinds: [Warren_V1_ObjectKind], render: () async throws -> String) async throws {
    try await LiveOutput(repeats: watch).show(after: client.changes(kinds: kinds), render)
  }

  /// Connects to the cluster and prints the result of `render`. With `--watch`, prints it again after each change.
  func show(
    _ options: ClientSettings, kinds: [Warren_V1_ObjectKind], render: (WarrenClient) async throws -> String
  ) async throws {
    try await options.withClient { client in try await show(client, kinds: kinds) { try await render(client) } }
  }

  /// Prints the result of `render`, and with `--watch` polls for changes. Use this for data that no event reports.
  func poll(every interval: Duration = .seconds(1), _ render: () async throws -> String) async throws {
    try await LiveOutput(repeats: watch).poll(every: interval, render)
  }
}
