package import ArgumentParser
import ClusterModel
import GRPCCore
import GRPCSupport
import Manifests

/// The exit statuses of `warren`. Scripts depend on them, so they must not change.
package enum ExitCodes {
  package static let failed: Int32 = 1
  static let usage: Int32 = 2
  static let notFound: Int32 = 3
  static let conflict: Int32 = 4
  static let unavailable: Int32 = 5
  static let timedOut: Int32 = 6
  static let denied: Int32 = 7
  /// The status that shells report for a process killed by SIGINT.
  package static let interrupted: Int32 = 130

  static func code(of code: WarrenError.Code) -> Int32 {
    switch code {
    case .invalidArgument: usage
    case .notFound: notFound
    case .alreadyExists, .conflict: conflict
    case .permissionDenied, .unauthenticated: denied
    case .unavailable: unavailable
    case .deadlineExceeded: timedOut
    case .cancelled: interrupted
    case .resourceExhausted, .failedPrecondition, .unimplemented, .dataLoss, .internalError: failed
    }
  }

  static func code(of code: RPCError.Code) -> Int32 { self.code(of: WarrenError.Code(code)) }

  /// Returns the message to print for an error, if any, and the exit status. `root` is needed to format usage errors.
  package static func outcome(of error: any Error, root: any ParsableCommand.Type) -> (message: String?, code: Int32) {
    switch error {
    case let error as WarrenError: return ("error: \(flat(error.description))", code(of: error.code))
    case let error as DocumentError: return ("error: \(flat(error.description))", usage)
    case let error as RPCError: return ("error: \(flat(error.message))", code(of: error.code))
    case let error as ExitCode: return (nil, error.rawValue)
    case is CancellationError: return ("error: interrupted", interrupted)
    default: break
    }
    let parsed = root.exitCode(for: error)
    if parsed == .success { return (root.fullMessage(for: error), 0) }
    guard parsed == .validationFailure else { return ("error: \(flat(root.message(for: error)))", failed) }
    // Keep the error to one line: drop ArgumentParser's usage text, except for its "See … --help" hint.
    let lines = root.fullMessage(for: error).split(separator: "\n").map(String.init)
    var message = root.message(for: error)
    if message.hasSuffix(".") { message.removeLast() }
    // The parser suggests `--env-rm` as the nearest spelling, but a user who types `--env` wants `--env-add`.
    if let guess = message.firstMatch(of: /Unknown option '(--[a-z-]+)'\. Did you mean '\1-rm'/) {
      message.replace("'\(guess.1)-rm'", with: "'\(guess.1)-add'")
    }
    let help =
      lines.last { $0.hasPrefix("  See '") }.map { $0.trimmingPrefix("  See ").description }
      ?? "'\(root._commandName) --help' for more"
    // Mask URLs in the errors of `warren alert`, because a webhook URL is a credential.
    if help.hasPrefix("'warren alert") { message.replace(/:\/\/[^\s']+/, with: "://***") }
    // Mask hex strings from 16 digits up: a join token pasted with a stray space arrives as two shorter arguments.
    return ("error: \(flat(message, hiding: 16)); see \(help)", usage)
  }

  private static func flat(_ text: String, hiding length: Int = 41) -> String {
    withoutTokens(TextTable.singleLine(text).split(separator: " ").joined(separator: " "), from: length)
  }

  /// Masks join tokens in an error message, which may quote a token that was passed as the wrong argument. SHA-256
  /// digests look the same, but are recognised by their surrounding text and left visible.
  /// - Parameter length: the shortest hex string to mask. Use 41 to keep certificate serial numbers visible.
  private static func withoutTokens(_ text: String, from length: Int) -> String {
    func isDigest(_ number: Substring) -> Bool {
      let before = text[..<number.startIndex]
      // A hex string after one of these prefixes is a digest, as in image archives and restic repositories.
      let leads = ["sha256:", "sha256/", "pack ", "blob ", "tree ", "want ", "data/", "index/", "snapshots/"]
      return (leads + ["data/\(number.prefix(2))/"]).contains(where: before.hasSuffix)
        || before.contains(/want [0-9a-f]{64}, got $/)
        || ["/layer.tar", ".tar", ".json"].contains(where: text[number.endIndex...].hasPrefix)
    }
    return text.split { !$0.isHexDigit }.filter { $0.count >= length && !isDigest($0) }
      .reduce(text) { $0.replacing($1, with: "<token>") }
  }
}
