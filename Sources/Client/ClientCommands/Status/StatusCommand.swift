import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct StatusCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show what is wrong in the cluster, what is not protected, and what to do next.",
    discussion: example(
      "warren status", "warren status --watch", "warren status -o json",
      note: "The exit code is 0 when there is no condition, and 1 when there is one."))

  @Flag(name: .shortAndLong, help: "Show every condition in full, even if that takes more than one screen.")
  var all = false
  @Flag(help: "Exit with 1 also when something is not protected.") var strict = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws {
    try await options.withClient { client in
      var last: Warren_V1_GetStatusResponse?
      try await watching.poll {
        do {
          let status = try await read(client)
          last = status
          if format.quiet, format.output == .table { return status.conditions.map { $0.id + "\n" }.joined() }
          return try Output.render(status, text: StatusText.render(status, all: all), format: format.output)
        } catch let error as WarrenError where last != nil && error.isOutage {
          // Keep watching while the manager restarts.
          let unknown = Warren_V1_GetStatusResponse.with { $0.healthy = false }
          return try Output.render(unknown, text: "Status unknown: \(error.message)\n", format: format.output)
        }
      }
      if last?.healthy != true || strict && last?.gaps.isEmpty == false { throw ExitCode.failure }
    }
  }

  /// Reads the status. Without a quorum it falls back to a stale read, which reports the lost quorum as a condition.
  private func read(_ client: WarrenClient) async throws -> Warren_V1_GetStatusResponse {
    do { return try await client.status(options.callOptions) } catch let error as WarrenError where error.isOutage {
      var local = options.settings
      local.mayBeStale = true
      local.timeout = .seconds(5)
      let status = try? await local.withClient(patience: .zero) { try await $0.status(local.callOptions) }
      guard let status, status.conditions.contains(where: { $0.kind == "no-quorum" }) else { throw error }
      return status
    }
  }
}

extension WarrenError {
  fileprivate var isOutage: Bool { code == .unavailable || code == .deadlineExceeded }
}
