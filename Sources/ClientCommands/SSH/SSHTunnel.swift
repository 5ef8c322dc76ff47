import ClusterModel
import Foundation
import Listeners
import ProgramSupport
import Subprocess
import Synchronization
import SystemPackage

/// A socket on this machine that leads to a manager's socket. Each connection is the standard input and output of one
/// `ssh`, so no port is opened or forwarded.
final class SSHTunnel: Sendable {
  /// The manager's end prints it once it is connected. What a login script prints before it is dropped.
  static let greeting = "warren: connected\n"

  /// Releases before 0.4.0 lack `dial-stdio`, which is then a usage error. Debian and Ubuntu always have this Perl.
  private static let olderManagerRelay = [
    #"use IO::Socket::UNIX; $s = IO::Socket::UNIX->new(Peer => shift) or die "no manager answers: $!\n";"#,
    #"$| = 1; print "warren: connected\n"; $child = fork; ($in, $out) = $child ? ($s, *STDOUT) : (*STDIN, $s);"#,
    #"while (sysread $in, $bytes, 65536) { print {$out} $bytes } $s->shutdown(2); kill 15, $child if $child"#,
  ].joined(separator: " ")

  private static let dial = [
    #"PATH=$PATH:/usr/local/bin; S=; [ -w "$0" ] || [ "$(id -u)" = 0 ] || S="sudo -n";"#,
    #"$S warren dial-stdio "$0"; status=$?; [ $status = 2 ] || exit $status; exec $S perl -e "$1" "$0""#,
  ].joined(separator: " ")

  private struct Session {
    let socket: Int32
    let process: Task<String, Never>

    func close() {
      Foundation.close(socket)
      process.cancel()
    }
  }

  private struct State {
    /// The one that answered last comes first.
    var destinations: [SSHDestination]
    var failure: WarrenError?
  }

  private let state: Mutex<State>

  private init(_ destinations: [SSHDestination]) { state = Mutex(State(destinations: destinations)) }

  /// - Parameter body: gets the path of the local socket. A new connection goes to the first manager that answers.
  static func open<Result>(
    to destinations: [SSHDestination], _ body: (String) async throws -> Result
  ) async throws -> Result {
    let tunnel = SSHTunnel(destinations)
    // Before the client starts, so that ssh has the time to ask for a passphrase.
    let first = try await tunnel.connect()
    // A longer directory could exceed the length of a socket's path.
    return try await LocalProgram.withTemporaryDirectory(in: "/tmp") { directory in
      let listener = try UnixListener(path: "\(directory)/socket", group: "")
      let serving = Task { await tunnel.serve(listener.descriptor, first: first) }
      defer { serving.cancel() }
      do { return try await body(listener.path) } catch let error as WarrenError
        where error.message.contains(listener.path)
      {
        let (failure, name) = tunnel.state.withLock { ($0.failure, $0.destinations[0].url) }
        throw failure
          ?? WarrenError(error.code, "the manager at \(name) does not answer, or the connection was lost; try again")
      }
    }
  }

  private func serve(_ listener: Int32, first: Session) async {
    defer { close(listener) }
    _ = fcntl(listener, F_SETFL, fcntl(listener, F_GETFL) & ~O_NONBLOCK)
    var unused: Session? = first
    await withDiscardingTaskGroup { group in
      while !Task.isCancelled {
        let client = await ByteRelay.onThread({ accept(listener, nil, nil) }) { shutdown(listener, Int32(SHUT_RDWR)) }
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
    unused?.close()
  }

  private func connect() async throws -> Session {
    var reasons: [String] = []
    for destination in state.withLock({ $0.destinations }) {
      let session = try Self.start(destination)
      let socket = session.socket
      let isGreeted = await ByteRelay.onThread(
        { Self.awaitGreeting(on: socket) }, onCancel: { shutdown(socket, Int32(SHUT_RDWR)) })
      if isGreeted {
        state.withLock { $0 = State(destinations: [destination] + $0.destinations.filter { $0 != destination }) }
        return session
      }
      defer { session.close() }
      try Task.checkCancellation()
      shutdown(socket, Int32(SHUT_RDWR))
      reasons.append("\(destination.url): \(await session.process.value)")
    }
    let remedy = "the user must be root, in the group warren, or have 'sudo -n'"
    let failure = WarrenError(.unavailable, "no manager answers; tried \(reasons.joined(separator: " | ")); \(remedy)")
    state.withLock { $0.failure = failure }
    throw failure
  }

  private static func start(_ destination: SSHDestination) throws -> Session {
    let remote = ["sh", "-c", dial, destination.socket ?? DaemonSocket.defaultPath, olderManagerRelay]
    // A command may need the connection after Ctrl-C. ssh keeps a signal ignored, and ends with its input.
    let arguments =
      ["-c", #"trap '' INT; exec "$@""#, "ssh", try SSHDestination.program()] + destination.arguments(running: remote)
    var pair: [Int32] = [0, 0]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &pair) == 0 else {
      throw WarrenError(.resourceExhausted, "cannot start ssh; \(String(cString: strerror(errno))); try again")
    }
    let input = FileDescriptor(rawValue: pair[1])
    let output = FileDescriptor(rawValue: fcntl(pair[1], F_DUPFD_CLOEXEC, 3))
    let process = Task {
      do {
        let result = try await Subprocess.run(
          .path("/bin/sh"), arguments: Arguments(arguments),
          input: .fileDescriptor(input, closeAfterSpawningProcess: true),
          output: .fileDescriptor(output, closeAfterSpawningProcess: true), error: .bytes(limit: 1 << 20))
        return SSHDestination.lastWords(result.standardError)
      } catch { return "ssh did not run (\(error))" }
    }
    return Session(socket: pair[0], process: process)
  }

  /// Reads single bytes, because the manager's first frame follows at once.
  private static func awaitGreeting(on socket: Int32) -> Bool {
    var tail: [UInt8] = []
    var byte: UInt8 = 0
    for _ in 0..<1 << 20 {
      guard read(socket, &byte, 1) == 1 else { break }
      tail = tail.suffix(greeting.utf8.count - 1) + [byte]
      if tail.elementsEqual(greeting.utf8) { return true }
    }
    return false
  }
}
