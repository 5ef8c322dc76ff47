import ArgumentParser
import ClusterModel
import CommandKit
import ProgramSupport

/// What every command that talks to a cluster takes.
struct GlobalOptions: ParsableArguments {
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

  /// The options of a command that takes none of these flags. ArgumentParser sets defaults only while it parses.
  static func defaults() throws -> GlobalOptions { try parse([]) }

  func validate() throws {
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
