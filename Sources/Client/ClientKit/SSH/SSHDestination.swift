package import ClusterModel
import CommandKit
import Foundation
import Subprocess
import SystemPackage

/// A remote machine, reached with the system's `ssh`, so that the user's SSH config, agent and known hosts apply.
package struct SSHDestination: Hashable, Sendable, CustomStringConvertible {
  static let scheme = "ssh://"
  /// A line printed before a remote command's output, to separate that output from anything a login script prints.
  private static let outputMarker = "-- warren output --\n"

  package let user: String?
  package let host: String
  package let port: UInt16?
  /// The manager's socket, if it is not the default one.
  let socket: String?

  /// Parses `[ssh://][USER@]HOST[:PORT][/SOCKET]`.
  package init(_ text: String) throws(WarrenError) {
    let form = #/(?:ssh://)?(?:(\w[\w.@-]*)@)?(\w[\w.-]*|\[[0-9A-Fa-f:]+\])(?::([0-9]{1,5}))?(/[\w./-]*)?/#
    guard text.utf8.count <= 400, let match = text.wholeMatch(of: form), match.3.map({ UInt16($0) ?? 0 }) != 0 else {
      // The error does not quote the text, which may hold a password.
      throw .invalid(
        "an SSH destination is not valid", "it is not [ssh://][USER@]HOST[:PORT]",
        "put keys, passwords and other options into ~/.ssh/config or the agent")
    }
    user = match.1.map(String.init)
    host = String(match.2)
    port = match.3.flatMap { UInt16($0) }
    socket = match.4.flatMap { $0 == "/" ? nil : String($0) }
  }

  package static func list(_ text: String) throws(WarrenError) -> [SSHDestination] {
    try text.fields(separator: ",").map { part throws(WarrenError) in try SSHDestination(String(part)) }
  }

  package var description: String { (user.map { "\($0)@" } ?? "") + host + (port.map { ":\($0)" } ?? "") }
  package var url: String { Self.scheme + description + (socket ?? "") }

  /// Returns the arguments for `ssh`. They turn off forwarding, and override user settings that could disturb the I/O.
  func arguments(running command: [String], options more: [String] = []) -> [String] {
    let options = [
      "ClearAllForwardings=yes", "RemoteCommand=none", "ConnectTimeout=15", "ServerAliveInterval=5",
      "ServerAliveCountMax=4",
    ]
    return ["-T", "-a", "-x"] + (options + more).flatMap { ["-o", $0] } + login + [Self.forAnyShell(command)]
  }

  private var login: [String] {
    (user.map { ["-l", $0] } ?? []) + (port.map { ["-p", "\($0)"] } ?? [])
      + ["--", host.filter { $0 != "[" && $0 != "]" }]
  }

  /// Wraps a command in base64, so that it works with any login shell. Ordinary quoting would not, because fish and csh
  /// treat quotes, backslashes and line feeds differently from sh.
  private static func forAnyShell(_ command: [String]) -> String {
    let encoded = Data("exec \(command.map(\.shellQuoted).joined(separator: " "))".utf8).base64EncodedString()
    return #"sh -c 'eval "$(echo \#(encoded) | base64 -d)"'"#
  }

  /// The host that ssh connects to. It differs from `host` if `host` is an alias in the user's ssh configuration.
  package func configuredHost() async throws -> String {
    let listing = try await LocalProgram.output("ssh", ["-G"] + login, to: "read ssh's configuration")
    let match = String(decoding: listing, as: UTF8.self)
      .firstMatch(of: /^hostname ([\w.:-]+)$/.anchorsMatchLineEndings())
    return match.map { String($0.1) } ?? host.filter { $0 != "[" && $0 != "]" }
  }

  /// Options that make successive ssh commands share a connection, since `ufw limit` allows only 5 logins in 30 s.
  private static var sharedLogin: [String] {
    guard let directory = try? ContextDirectory(), (try? directory.prepare()) != nil else { return [] }
    // The control socket's path may have 107 characters. ssh's file name takes 58 (a slash, 40 for %C and a suffix of
    // 17), which leaves 49 for the directory.
    guard directory.path.wholeMatch(of: /[\w.\/-]{1,49}/.asciiOnlyWordCharacters()) != nil else { return [] }
    return ["ControlMaster=auto", "ControlPersist=20", "ControlPath=\(directory.path)/%C"]
  }

  static func program() throws(WarrenError) -> String {
    if let path = LocalProgram.find("ssh") { return path }
    throw WarrenError(.failedPrecondition, "ssh is not installed; install it: apt-get install openssh-client")
  }

  /// Runs a shell script as root. It first waits for any script that an interrupted earlier command left running.
  /// - Parameters:
  ///   - input: the script's standard input. Pass secrets here, since other users can read a command's arguments.
  ///   - what: the action to name in an error, such as `install Warren` for "cannot install Warren".
  @discardableResult
  package func run(_ script: String, input: ScriptInput = ScriptInput(), to what: String) async throws -> String {
    let password = SudoPassword.line(for: self)
    let sudo = password == nil ? "sudo -n" : SudoPassword.command
    // sudo removes SSH_CONNECTION from the environment, so pass its value to the script as $1.
    let asRoot =
      #"S=; [ "$(id -u)" = 0 ] || S="\#(sudo)"; exec $S flock -o -w 1800 /run sh -c "$0" sh "$SSH_CONNECTION""#
    let preamble = """
      set -eu
      export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
      printf %s \(Self.outputMarker.shellQuoted)

      """
    let fullInput = ScriptInput(text: (password ?? "") + input.text, file: input.file)
    let result = try await firstToEnd(
      { try await runAsUser(["sh", "-c", asRoot, preamble + script], input: fullInput) },
      { try await reportProgress(to: what) })
    let output = String(decoding: result.output, as: UTF8.self)
    let marker = output.firstRange(of: Self.outputMarker)
    if result.status.isSuccess, let marker { return String(output[marker.upperBound...]) }
    let words = Self.lastWords(result.errors)
    // Ctrl-C reaches ssh too, which dies of it while it logs in.
    if [.exited(255), .signaled(SIGINT)].contains(result.status) {
      throw WarrenError(.unavailable, "cannot \(what) on \(self); \(words); check: ssh \(self)")
    }
    if marker == nil, try await SudoPassword.obtain(for: self) { return try await run(script, input: input, to: what) }
    let remedy = "; log in as root or as a user with sudo, and on a terminal if sudo asks for a password"
    throw WarrenError(.failedPrecondition, "cannot \(what) on \(self); \(words)\(marker == nil ? remedy : "")")
  }

  /// Runs `body` while a login holds an exclusive `flock` on a directory, which is created if necessary. The lock ends
  /// with this process, however that ends.
  /// - Returns: nil if another process has the lock.
  package func locking<Value: Sendable>(_ directory: String, _ body: () async throws -> Value) async throws -> Value? {
    let password = SudoPassword.line(for: self)
    let script = """
      S=; [ "$(id -u)" = 0 ] || S="\(password == nil ? "sudo -n" : SudoPassword.command)"
      exec $S sh -c 'mkdir -p -m 700 "$0" && exec flock -E 0 -w 2 "$0" sh -c "$1"' "$0" "$1"
      """
    let holder = "printf %s \(Self.outputMarker.shellQuoted); exec cat"
    let remote = arguments(running: ["sh", "-c", script, directory, holder])
    let pipe = try FileDescriptor.pipe()
    for end in [pipe.readEnd, pipe.writeEnd] { _ = fcntl(end.rawValue, F_SETFD, FD_CLOEXEC) }
    try pipe.writeEnd.writeAll((password ?? "").utf8)
    // This login is not shared and ignores Ctrl-C, because the lock has to outlast the cleanup.
    let result = try await Subprocess.run(
      .path("/bin/sh"),
      arguments: Arguments(["-c", #"trap '' INT HUP; exec "$@""#, "ssh", try Self.program()] + remote),
      input: .fileDescriptor(pipe.readEnd, closeAfterSpawningProcess: true), output: .sequence,
      error: .bytes(limit: 1 << 20)
    ) { child -> Value? in
      defer { try? pipe.writeEnd.close() }
      var seen: [UInt8] = []
      for try await piece in child.standardOutput {
        piece.withUnsafeBytes { seen += $0 }
        if seen.contains(Self.outputMarker.utf8) { return try await body() }
      }
      return nil
    }
    if result.closureResult != nil || result.terminationStatus.isSuccess { return result.closureResult }
    throw WarrenError(
      .unavailable, "cannot lock \(directory) on \(self); \(Self.lastWords(result.standardError)); check: ssh \(self)")
  }

  struct Outcome: Sendable {
    var status: TerminationStatus
    var output: [UInt8]
    var errors: [UInt8]
  }

  func runAsUser(_ command: [String], input: ScriptInput = ScriptInput()) async throws -> Outcome {
    let result = try await Subprocess.run(
      .path(FilePath(Self.program())), arguments: Arguments(arguments(running: command, options: Self.sharedLogin)),
      input: input, output: .bytes(limit: 16 << 20), error: .bytes(limit: 16 << 20))
    try Task.checkCancellation()
    return Outcome(status: result.terminationStatus, output: result.standardOutput, errors: result.standardError)
  }

  /// Prints a progress line every 20 s until cancelled, because a remote script shows no output until it ends.
  private func reportProgress(to what: String) async throws -> Outcome {
    for seconds in sequence(first: 20, next: { $0 + 20 }) {
      try await Task.sleep(for: .seconds(20))
      Terminal.safeNote("\(self): still working to \(what) (\(seconds) s)")
    }
    throw CancellationError()
  }

  static func lastWords(_ errors: [UInt8]) -> String {
    let lines = String(decoding: errors, as: UTF8.self).split(whereSeparator: \.isNewline).suffix(3)
    let words = lines.map { $0.trimmingPrefix("error: ") }.joined(separator: " ").clipped(toBytes: 1024)
    return words.isEmpty ? "the connection ended" : words
  }
}
