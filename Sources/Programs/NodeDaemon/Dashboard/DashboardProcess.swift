import CLinux
import ClusterModel
import Dashboard
import Foundation
import Listeners
import NIOCore
import NIOPosix
import ProgramSupport

/// The process `warren dashboard-server`, which a manager's daemon starts while the dashboard is on.
///
/// It parses untrusted input, so it gives up root before it accepts a connection. Its standard input is a socket to the
/// daemon: the configuration arrives there, and the process ends when the socket closes.
package enum DashboardProcess {
  static let argument = "dashboard-server"
  private static let nobody: UInt32 = 65534

  /// Runs the server if the arguments ask for it. It must be called before the process has a second thread, because
  /// `PR_SET_NO_NEW_PRIVS` applies only to the calling thread and to those that it starts.
  /// - Returns: the exit code, or nil if this process is not the server.
  @MainActor package static func run(_ arguments: [String]) async -> Int32? {
    var input = stat()
    guard arguments.dropFirst().first == argument, fstat(0, &input) == 0, input.st_mode & S_IFMT == S_IFSOCK else {
      return nil
    }
    signal(SIGPIPE, SIG_IGN)
    do {
      let configuration = try JSONDecoder().decode(
        DashboardServer.Configuration.self, from: Data((readLine() ?? "").utf8))
      let address = HostPort(configuration.listen, allowsNoHost: true) ?? DashboardSettings.defaultListen
      let listener = try TCPListener(host: address.host, port: address.port, for: .managersDashboard)
      try dropPrivileges()
      Thread.detachNewThread {
        while readLine() != nil {}
        _exit(0)
      }
      NIOSingletons.groupLoopCountSuggestion = 1
      // Any output tells the daemon that the server is listening.
      try await DashboardServer(configuration, now: { .now }).run(on: listener.descriptor) { _ = write(1, "\n", 1) }
    } catch {
      FileHandle.standardError.write(Data(WarrenError.message(of: error).utf8))
    }
    return 1
  }

  private static func dropPrivileges() throws {
    // Reset the OOM score. This process inherits the daemon's protection from the OOM killer, but should not have it.
    try? Data("0".utf8).write(to: URL(filePath: "/proc/self/oom_score_adj"))
    guard chdir("/") == 0, clinux_drop_privileges(nobody) == 0 else {
      throw WarrenError(.permissionDenied, "the dashboard's process cannot change its user; run the daemon as root")
    }
  }
}
