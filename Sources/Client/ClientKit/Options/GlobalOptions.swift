import ArgumentParser
import ClusterModel
import CommandKit
package import GRPCCore
import ProgramSupport
package import WarrenAPI

/// The options of every command that talks to a cluster.
package struct GlobalOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Unix socket of the daemon (default: /run/warren/warren.sock; also WARREN_SOCKET).", valueName: "path"),
    completion: .file())
  var socket: String?

  @Option(
    help: ArgumentHelp(
      "API address or ssh://USER@HOST of a manager, several separated by commas (also WARREN_MANAGER).",
      valueName: "host:port"))
  var manager: String?

  @Option(
    help: ArgumentHelp(
      "Imported context to reach the cluster with, or default for this host (also WARREN_CONTEXT).", valueName: "name"))
  var context: String?

  @Flag(help: "Read from this manager without a quorum. The answer may be out of date.") var stale = false

  @Option(
    durationHelp: "Give up after this long, for example 30s or 5m (default: 10m when waiting for a service, else 1m).")
  var timeout: Duration?

  package init() {}

  package var settings: ClientSettings {
    ClientSettings(socket: socket, manager: manager, context: context, mayBeStale: stale, timeout: timeout)
  }

  package func validate() throws { try settings.validateFlags() }
}

/// Forwards the most used members of `settings`, so that commands can write `options.callOptions`.
extension GlobalOptions {
  package var callOptions: CallOptions { settings.callOptions }
  package var streamOptions: CallOptions { settings.streamOptions }

  package func withClient<Result: Sendable>(
    patience: Duration = .seconds(2), _ body: (WarrenClient) async throws -> Result
  ) async throws -> Result {
    try await settings.withClient(patience: patience, body)
  }

  package func call<Result: Sendable>(
    _ body: (WarrenClient.Stub, CallOptions) async throws -> Result
  ) async throws -> Result {
    try await settings.call(body)
  }
}

extension ClientSettings {
  /// Throws a usage error, naming the flags, if the settings are invalid or contradict each other.
  package func validateFlags() throws {
    if socket?.isEmpty == true {
      throw ValidationError("--socket names no path; leave it out for \(DaemonSocket.defaultPath)")
    }
    if socket != nil, manager != nil {
      throw ValidationError("--socket and --manager both say which daemon is meant; leave one of the two out")
    }
    if socket != nil, context != nil {
      throw ValidationError("--socket and --context both say which cluster is meant; leave one of the two out")
    }
    if let timeout, timeout <= .zero {
      throw ValidationError("--timeout must be more than 0; leave it out for the default")
    }
  }
}
