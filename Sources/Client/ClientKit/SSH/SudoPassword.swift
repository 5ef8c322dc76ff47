import ClusterModel
import CommandKit
import Foundation
import Synchronization

/// The sudo passwords of remote machines. They are kept only in this process's memory, and are sent as the first line
/// of a remote command's standard input.
package enum SudoPassword {
  /// A sudo command that reads the password from stdin. `-k` ignores cached credentials, so the line is always read.
  static let command = "sudo -S -k --prompt="
  /// Whether the user may be prompted. False during shell completion.
  @TaskLocal static var mayAsk = true

  private static let accepted = Mutex<[SSHDestination: String]>([:])

  /// Returns the machine's verified sudo password with a trailing newline, or nil if none is known.
  static func line(for machine: SSHDestination) -> String? { accepted.withLock { $0[machine] }.map { $0 + "\n" } }

  /// Obtains the sudo password for a machine, if sudo needs one there. It tries the passwords of other machines before
  /// it prompts, so that the user types a shared password only once.
  /// - Returns: whether a working password was found. If so, the caller can retry its failed command.
  static func obtain(for machine: SSHDestination) async throws -> Bool {
    guard mayAsk, PasswordPrompt.hasTerminal, line(for: machine) == nil else { return false }
    let asks = "command -v sudo && ! sudo -n true"
    guard try await machine.runAsUser(["sh", "-c", asks]).status.isSuccess else { return false }
    let known = accepted.withLock { Set($0.filter { $0.key.user == machine.user }.values) }
    for password in known where try await tryPassword(password, on: machine) { return true }
    for _ in 1...3 {
      let typed = try PasswordPrompt.ask("Password for sudo on \(machine): ")
      if try await tryPassword(String(decoding: typed, as: UTF8.self), on: machine) { return true }
    }
    throw WarrenError(
      .permissionDenied, "sudo on \(machine) did not accept the password; check it, and that the user may use sudo")
  }

  /// Tests a password with `sudo true`. It is not tested with the real command, because after a wrong password sudo
  /// would read that command's input as further password attempts.
  private static func tryPassword(_ password: String, on machine: SSHDestination) async throws -> Bool {
    let check = ["sh", "-c", "\(command) true"]
    guard try await machine.runAsUser(check, input: ScriptInput(text: password + "\n")).status.isSuccess else {
      return false
    }
    accepted.withLock { $0[machine] = password }
    return true
  }

  /// If sudo asked for a password on any of these managers, prints advice on avoiding that prompt in future.
  package static func noteContext(of managers: [SSHDestination]) {
    let asking = managers.filter { line(for: $0) != nil }
    if asking.isEmpty { return }
    Terminal.safeNote(
      "Note: each command will ask for sudo's password, and fail without a terminal. To avoid that, run on "
        + "\(asking.map(\.description).joined(separator: ", ")): sudo usermod -aG warren $USER "
        + "(that group's members are as powerful as root)")
  }
}
