import ClusterModel
import Foundation
import Subprocess
import SystemPackage

/// A machine that the system's `ssh` reaches, with the user's configuration, agent and known hosts.
struct SSHDestination: Hashable, Sendable, CustomStringConvertible {
  static let scheme = "ssh://"
  /// A login script may print before a command does.
  private static let outputMarker = "-- warren output --\n"

  let user: String?
  let host: String
  let port: UInt16?
  /// The manager's socket, if it is not the default one.
  let socket: String?

  /// Parses `[ssh://][USER@]HOST[:PORT][/SOCKET]`.
  init(_ text: String) throws(WarrenError) {
    let form = #/(?:ssh://)?(?:(\w[\w.@-]*)@)?(\w[\w.-]*|\[[0-9A-Fa-f:]+\])(?::([0-9]{1,5}))?(/[\w./-]*)?/#
    guard text.utf8.count <= 400, let match = text.wholeMatch(of: form), match.3.map({ UInt16($0) ?? 0 }) != 0 else {
      // It is not quoted, because it may hold a password.
      throw .invalid(
        "an SSH destination is not valid", "it is not [ssh://][USER@]HOST[:PORT]",
        "put keys, passwords and other options into ~/.ssh/config or the agent")
    }
    user = match.1.map(String.init)
    host = String(match.2)
    port = match.3.flatMap { UInt16($0) }
    socket = match.4.flatMap { $0 == "/" ? nil : String($0) }
  }

  static func list(_ text: String) throws(WarrenError) -> [SSHDestination] {
    try text.fields(separator: ",").map { part throws(WarrenError) in try SSHDestination(String(part)) }
  }

  var description: String { (user.map { "\($0)@" } ?? "") + host + (port.map { ":\($0)" } ?? "") }
  var url: String { Self.scheme + description + (socket ?? "") }

  /// Options that would break a command's streams are turned off. No agent or port is forwarded.
  func arguments(running command: [String], options more: [String] = []) -> [String] {
    let options = [
      "ClearAllForwardings=yes", "RemoteCommand=none", "ConnectTimeout=15", "ServerAliveInterval=5",
      "ServerAliveCountMax=4",
    ]
    let login = (user.map { ["-l", $0] } ?? []) + (port.map { ["-p", "\($0)"] } ?? [])
    return ["-T", "-a", "-x"] + (options + more).flatMap { ["-o", $0] } + login
      + ["--", host.filter { $0 != "[" && $0 != "]" }, command.map(\.shellQuoted).joined(separator: " ")]
  }

  /// The steps of a setup share one login, since `ufw limit` admits only six in 30 s.
  private static var sharedLogin: [String] {
    guard let directory = try? ContextDirectory(), (try? directory.prepare()) != nil else { return [] }
    // ssh expands %C to 40 characters and adds 17, and a socket's path has at most 107.
    guard directory.path.wholeMatch(of: /[\w.\/-]{1,49}/.asciiOnlyWordCharacters()) != nil else { return [] }
    return ["ControlMaster=auto", "ControlPersist=20", "ControlPath=\(directory.path)/%C"]
  }

  static func program() throws(WarrenError) -> String {
    if let path = LocalProgram.find("ssh") { return path }
    throw WarrenError(.failedPrecondition, "ssh is not installed; install it: apt-get install openssh-client")
  }

  /// Runs a shell script as root. It waits for one that an interrupted command has left running.
  /// - Parameters:
  ///   - input: the only way for a secret, since other users can read a command's arguments.
  ///   - what: for the error: `install Warren`.
  @discardableResult
  func run(_ script: String, input: some InputProtocol = .none, to what: String) async throws -> String {
    // sudo drops SSH_CONNECTION, so the script gets it as $1.
    let asRoot =
      #"S=; [ "$(id -u)" = 0 ] || S="sudo -n"; exec $S flock -o -w 1800 /run sh -c "$0" sh "$SSH_CONNECTION""#
    let preamble = """
      set -eu
      export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
      printf %s \(Self.outputMarker.shellQuoted)

      """
    let command = arguments(running: ["sh", "-c", asRoot, preamble + script], options: Self.sharedLogin)
    let result = try await Subprocess.run(
      .path(FilePath(Self.program())), arguments: Arguments(command),
      input: input, output: .bytes(limit: 16 << 20), error: .bytes(limit: 16 << 20))
    try Task.checkCancellation()
    let output = String(decoding: result.standardOutput, as: UTF8.self)
    let marker = output.firstRange(of: Self.outputMarker)
    if result.terminationStatus.isSuccess, let marker { return String(output[marker.upperBound...]) }
    let words = Self.lastWords(result.standardError)
    if result.terminationStatus == .exited(255) {
      throw WarrenError(.unavailable, "cannot \(what) on \(self); \(words); check: ssh \(self)")
    }
    let remedy = marker == nil ? "; log in as root, or as a user for whom 'sudo -n' works" : ""
    throw WarrenError(.failedPrecondition, "cannot \(what) on \(self); \(words)\(remedy)")
  }

  static func lastWords(_ errors: [UInt8]) -> String {
    let lines = String(decoding: errors, as: UTF8.self).split(whereSeparator: \.isNewline).suffix(3)
    let words = lines.map { $0.trimmingPrefix("error: ") }.joined(separator: " ").clipped(toBytes: 1024)
    return words.isEmpty ? "the connection ended" : words
  }
}

extension String {
  /// One word for a POSIX shell.
  var shellQuoted: String { "'\(replacing("'", with: #"'\''"#))'" }
}
