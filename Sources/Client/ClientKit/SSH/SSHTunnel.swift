import ClusterModel
import Foundation
import Listeners
import ProgramSupport
import Subprocess
import Synchronization
import SystemPackage
import WarrenAPI

/// A local unix socket that forwards to a remote manager's socket. Each connection is relayed through the standard
/// input and output of an `ssh` process, so no port forwarding is needed.
package final class SSHTunnel: ManagerTunnel {
  /// The remote command prints one of these lines once it has connected to the manager. Earlier output, as from a login
  /// script, is discarded. `awaitGreeting` requires the two lines to have the same length.
  package static let greeting = "warren: connected\n"
  package static let leaderlessGreeting = "warren: no leader\n"
  /// The time limit for an SSH login. It leaves the user time to type a passphrase.
  private static let longestLogin = Duration.seconds(60)
  /// O_PATH, which Swift does not import.
  private static let openPathOnly: Int32 = 0o10000000

  private static func dial(sudo: String) -> String {
    [
      #"PATH=$PATH:/usr/local/bin; S=; [ -w "$0" ] || [ "$(id -u)" = 0 ] || S="sudo -n";"#,
      #"\#(sudo) warren dial-stdio "$0" --cluster "$1"; status=$?;"#,
      // A usage error means that the installed release lacks the command.
      #"[ $status != 2 ] || echo 'its Warren is older than \#(WarrenVersion.previous), see the upgrade guide' >&2;"#,
      "exit $status",
    ].joined(separator: " ")
  }

  private enum Answer: Equatable {
    case ready, leaderless, timedOut
    case failed(reason: String)
  }

  private struct Session {
    let socket: Int32
    let process: Task<String, Never>

    /// Waits for the login. If the login times out, ssh is ended before this method returns.
    func answer(within limit: Duration) async -> Answer {
      let answer = try? await withDeadline(limit) { () -> Answer in
        let end: @Sendable () -> Void = { shutdown(socket, Int32(SHUT_RDWR)) }
        if let greeting = await ByteRelay.onThread({ SSHTunnel.awaitGreeting(on: socket) }, onCancel: end) {
          return greeting == SSHTunnel.greeting ? .ready : .leaderless
        }
        end()
        return await withTaskCancellationHandler {
          .failed(reason: await process.value)
        } onCancel: {
          process.cancel()
        }
      }
      return answer ?? .timedOut
    }

    func close() {
      Foundation.close(socket)
      process.cancel()
    }
  }

  private struct State {
    /// The managers, starting with the one that answered most recently.
    var destinations: [SSHDestination]
    var failure: String?
  }

  private let state: Mutex<State>
  private let cluster: String
  private let loginTimeout: Duration

  /// - Parameter timeout: the time limit of each login. It is capped at 60 s, after which the next manager is tried.
  init(_ context: SSHContext, timeout: Duration?) {
    loginTimeout = min(timeout ?? Self.longestLogin, Self.longestLogin)
    state = Mutex(State(destinations: context.managers))
    cluster = context.cluster ?? ""
  }

  /// The manager that answered last.
  var manager: SSHDestination { state.withLock { $0.destinations[0] } }
  package var managerName: String { manager.url }
  package var failure: String? { state.withLock { $0.failure } }

  /// Logs in, and serves the local socket until the process ends.
  /// - Returns: the socket's path.
  func open() async throws -> String {
    // Log in before the gRPC client starts, so that ssh has time to ask for a passphrase.
    let first = try await connect()
    // Delete the socket's file at once and reach it through /proc/self/fd, so that a killed command leaves no file.
    let (listener, handle) = try await LocalProgram.withTemporaryDirectory(in: "/tmp") { directory in
      let listener = try UnixListener(path: "\(directory)/socket", group: "")
      return (listener.descriptor, Foundation.open(listener.path, Self.openPathOnly | O_CLOEXEC))
    }
    Task { await serve(listener, first: first) }
    return "/proc/self/fd/\(handle)"
  }

  private func serve(_ listener: Int32, first: Session) async {
    _ = fcntl(listener, F_SETFL, fcntl(listener, F_GETFL) & ~O_NONBLOCK)
    var unused: Session? = first
    await withDiscardingTaskGroup { group in
      while true {
        let client = await ByteRelay.onThread({ accept(listener, nil, nil) }, onCancel: {})
        guard client >= 0 else { continue }
        _ = fcntl(client, F_SETFD, FD_CLOEXEC)
        group.addTask { [prepared = unused.take()] in
          defer { close(client) }
          var session = prepared
          if session == nil { session = try? await self.connect() }
          guard let session else { return }
          await ByteRelay.join(client, session.socket)
          session.close()
        }
      }
    }
  }

  /// Connects to the first manager that knows of a leader. If none does, uses the first manager that answered.
  private func connect() async throws -> Session {
    var reasons: [String] = []
    var code = WarrenError.Code.deadlineExceeded
    var leaderless: (session: Session, destination: SSHDestination)?
    defer { leaderless?.session.close() }
    for destination in state.withLock({ $0.destinations }) {
      let session = try start(destination)
      let answer = await session.answer(within: loginTimeout)
      if answer == .ready { return use(session, at: destination) }
      if answer == .leaderless, leaderless == nil {
        leaderless = (session, destination)
        continue
      }
      session.close()
      try Task.checkCancellation()
      if case .failed(let reason) = answer {
        if reason.contains("sudo"), try await SudoPassword.obtain(for: destination) { return try await connect() }
        reasons.append("\(destination.url): \(reason)")
        code = .unavailable
      } else if answer == .timedOut {
        reasons.append("\(destination.url): the login timed out")
      }
    }
    if let (session, destination) = leaderless.take() { return use(session, at: destination) }
    let tried = reasons.joined(separator: " | ")
    let remedy =
      tried.contains("sudo")
      ? "the user must be root, in the group warren, or have sudo, which needs a terminal if it asks for a password"
      : "check them with ssh, or name others with 'warren context add'"
    let failure = "no manager answers; tried \(tried); \(remedy)"
    state.withLock { $0.failure = failure }
    throw WarrenError(code, failure)
  }

  private func use(_ session: Session, at destination: SSHDestination) -> Session {
    state.withLock { $0 = State(destinations: [destination] + $0.destinations.filter { $0 != destination }) }
    return session
  }

  private func start(_ destination: SSHDestination) throws -> Session {
    let socket = destination.socket ?? DaemonSocket.defaultPath
    let password = SudoPassword.line(for: destination)
    let script = Self.dial(sudo: password == nil ? "$S" : SudoPassword.command)
    let remote = ["sh", "-c", script, socket, cluster]
    // Make ssh ignore Ctrl-C, because cleanup may still need the connection. ssh exits when its stdin is closed.
    let arguments =
      ["-c", #"trap '' INT; exec "$@""#, "ssh", try SSHDestination.program()] + destination.arguments(running: remote)
    var pair: [Int32] = [0, 0]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &pair) == 0 else {
      throw WarrenError(.resourceExhausted, "cannot start ssh; \(String(cString: strerror(errno))); try again")
    }
    if let password { _ = try? FileDescriptor(rawValue: pair[0]).writeAll(password.utf8) }
    let input = FileDescriptor(rawValue: pair[1])
    let output = FileDescriptor(rawValue: fcntl(pair[1], F_DUPFD_CLOEXEC, 3))
    let process = Task {
      var platform = PlatformOptions()
      // Stop ssh with SIGTERM first, so that it restores the terminal's echo if it is prompting for a passphrase.
      platform.teardownSequence = [.gracefulShutDown(allowedDurationToNextStep: .seconds(1))]
      do {
        let result = try await Subprocess.run(
          .path("/bin/sh"), arguments: Arguments(arguments), platformOptions: platform,
          input: .fileDescriptor(input, closeAfterSpawningProcess: true),
          output: .fileDescriptor(output, closeAfterSpawningProcess: true), error: .bytes(limit: 1 << 20))
        return SSHDestination.lastWords(result.standardError)
      } catch { return "ssh did not run (\(error))" }
    }
    return Session(socket: pair[0], process: process)
  }

  /// Skips output until the greeting line. Reads byte by byte, so as not to consume the gRPC data that follows it.
  private static func awaitGreeting(on socket: Int32) -> String? {
    var tail: [UInt8] = []
    var byte: UInt8 = 0
    for _ in 0..<1 << 20 {
      guard read(socket, &byte, 1) == 1 else { break }
      tail = tail.suffix(greeting.utf8.count - 1) + [byte]
      if let found = [greeting, leaderlessGreeting].first(where: { tail.elementsEqual($0.utf8) }) { return found }
    }
    return nil
  }
}
