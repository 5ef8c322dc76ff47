import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Foundation
import ProgramSupport
import WarrenAPI
import WarrenProto

/// The command that a remote client runs over SSH on a manager, to reach the manager's API socket.
struct DialStdioCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "dial-stdio", abstract: "Connect standard input and output to the manager's socket.",
    discussion: example("warren dial-stdio"), shouldDisplay: false)

  @Argument(help: "The manager's socket.") var socket = DaemonSocket.defaultPath
  @Option(help: "Refuse if the manager is of another cluster.") var cluster = ""

  func run() async throws {
    guard let connection = DaemonSocket.connection(to: socket) else {
      let reason = String(cString: strerror(errno))
      throw WarrenError(
        .unavailable, "no manager answers on \(socket) (\(reason)); see 'systemctl status warren' there")
    }
    let info = try await WarrenClient.connected(to: socket, mayBeStale: true) { client in
      try await client.call { try await $0.getClusterInfo(.init(), options: .limited(to: .seconds(10))) }
    }
    if !cluster.isEmpty, info.clusterID != cluster {
      throw WarrenError(.failedPrecondition, "it is a manager of cluster \(info.clusterID), not of \(cluster)")
    }
    Terminal.write(info.leaderID.isEmpty ? SSHTunnel.leaderlessGreeting : SSHTunnel.greeting)
    Thread.detachNewThread {
      ByteRelay.copy(from: STDIN_FILENO, to: connection)
      shutdown(connection, Int32(SHUT_RDWR))
    }
    await ByteRelay.onThread({ ByteRelay.copy(from: connection, to: STDOUT_FILENO) }, onCancel: {})
  }
}
