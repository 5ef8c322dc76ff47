import ArgumentParser
import ClientKit
import ClusterModel
import ClusterSecurity
import CommandKit
import Dashboard
import HTTPServing
import HummingbirdCore
import Listeners
import Logging
import WarrenAPI

struct DashboardCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "dashboard", abstract: "Serve a web dashboard of the cluster on this machine.",
    discussion: example(
      "warren dashboard", "warren dashboard --context prod --read-only", "warren dashboard enable",
      note: "It listens on 127.0.0.1 until you press Ctrl-C. Anyone on this machine who has the URL has your access "
        + "to the cluster. For a dashboard that is always there, with a login, use 'enable'."),
    subcommands: [DashboardEnable.self, DashboardDisable.self])

  @Option(help: ArgumentHelp("Port to listen on (default: a free one).", valueName: "port")) var port: UInt16?
  @Flag(help: "Turn off all actions.") var readOnly = false
  @OptionGroup var options: GlobalOptions

  func run() async throws {
    var options = options.settings
    options.timeout = options.timeout ?? .seconds(10)
    var isReadOnly = readOnly
    let found = try await ClusterTarget.find(socket: options.socket, manager: options.manager, context: options.context)
    if case .managers(_, let credentials) = found.0, credentials.identity.role == .viewer { isReadOnly = true }
    // Connect without the 10 s call timeout set above, which would be too short to type an SSH passphrase.
    try await self.options.withClient { [options, isReadOnly] client in
      // Fail now if the cluster is unreachable. Tolerate a lost quorum, which the dashboard itself displays.
      let caller = DashboardCaller(try await client.caller(options.callOptions), isReadOnly: isReadOnly)
      let cluster = DashboardCluster(call: options.callOptions) {
        try await $0(client)
      } connectForLogs: {
        try await options.withClient($0)
      }
      let routes = LocalRoutes(backend: cluster, caller: caller, isReadOnly: isReadOnly)
      let listener = try TCPListener(host: "127.0.0.1", port: Int(port ?? 0), for: .dashboard)
      Terminal.line("http://127.0.0.1:\(listener.port)/\(routes.token)/")
      Terminal.note("Open this URL in a browser. Ctrl-C stops the dashboard.")
      Terminal.note(
        "From another machine, first run: ssh -N -L \(listener.port):127.0.0.1:\(listener.port) USER@THIS-HOST")
      let logger = Logger(label: "dashboard") { _ in SwiftLogNoOpLogHandler() }
      try await HTTPServer(connectionLimit: 128, timeout: .seconds(30), logger: logger) {
        await routes.respond(to: $0.head)
      }.run(on: listener.descriptor)
    }
  }
}
