/// How a volume or a path is backed up.
package struct BackupPolicy: Hashable, Sendable {
  package enum Method: UInt8, Sendable, CaseIterable {
    case off = 1
    /// Saves a point-in-time copy of the files.
    case copy
    /// Saves the files while they are in use, without freezing their writers.
    case live
    /// Saves the output of a command, such as a database dump, instead of the files.
    case command
  }

  package static let everyTarget = "*"

  package var method: Method
  package var command: [String]
  /// The user's command that checks restored data during a drill. Empty if there is none.
  package var verify: [String] = []
  /// Whether the policy sets only `verify`. If so, `method` is ignored, and the backup method comes from a less
  /// specific policy, such as the service's default.
  package var isVerifyOnly = false

  package init(_ method: Method, command: [String] = []) {
    self.method = method
    self.command = command
  }

  package init(shellCommand: String) {
    self.init(.command, command: shellCommand.allSatisfy(\.isWhitespace) ? [] : ["/bin/sh", "-c", shellCommand])
  }

  /// Returns `self`, or nil if the policy has only a `verify` command and no backup method.
  package var ifItHasMethod: BackupPolicy? { isVerifyOnly ? nil : self }

  package func validate() throws(WarrenError) {
    if verify.contains(where: \.hasNUL) || verify.joined(separator: " ").utf8.count > 4096 {
      throw .invalid("the verify command is not valid", "it has a NUL byte or more than 4096 bytes", "use a script")
    }
    let what = "the backup command is not valid"
    guard method == .command else {
      if command.isEmpty { return }
      throw .invalid(what, "the method \(method) runs no command", "leave it out")
    }
    if command.first?.isEmpty != false { throw .invalid(what, "it is empty", "give one that prints a dump") }
    if command.contains(where: \.hasNUL) || command.joined(separator: " ").utf8.count > 4096 {
      throw .invalid(what, "it has a NUL byte or more than 4096 bytes", "put it in a script")
    }
  }
}
