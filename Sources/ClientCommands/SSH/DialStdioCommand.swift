import ArgumentParser
import ClusterModel
import CommandKit
import Foundation
import ProgramSupport

/// The manager's end of an `ssh://` context.
struct DialStdioCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "dial-stdio", abstract: "Connect standard input and output to the manager's socket.",
    discussion: example("warren dial-stdio"), shouldDisplay: false)

  @Argument(help: "The manager's socket.") var socket = DaemonSocket.defaultPath

  func run() async throws {
    guard let connection = DaemonSocket.connection(to: socket) else {
      let reason = String(cString: strerror(errno))
      throw WarrenError(
        .unavailable, "no manager answers on \(socket) (\(reason)); see 'systemctl status warren' there")
    }
    Terminal.write(SSHTunnel.greeting)
    Thread.detachNewThread {
      ByteRelay.copy(from: STDIN_FILENO, to: connection)
      shutdown(connection, Int32(SHUT_RDWR))
    }
    await ByteRelay.onThread({ ByteRelay.copy(from: connection, to: STDOUT_FILENO) }, onCancel: {})
  }
}
