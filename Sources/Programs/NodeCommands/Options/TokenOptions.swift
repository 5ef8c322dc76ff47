import ArgumentParser
import ClusterModel
import ClusterSecurity
import FoundationEssentials
import Glibc
import Manifests
import ProgramSupport

/// The options that give a joining node its token.
struct TokenOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Join token (also WARREN_TOKEN). Others on this machine may see it (sudo, history); a file hides it.",
      valueName: "token"))
  var token: String?
  @Option(
    help: ArgumentHelp("File with the join token, or - for standard input.", valueName: "path"), completion: .file())
  var tokenFile: String?

  func validate() throws {
    if token != nil, tokenFile != nil {
      throw ValidationError("--token and --token-file both give a token; leave one of the two out")
    }
  }

  /// Returns the join token, or nil if none was given.
  /// - Throws: `invalidArgument` for a malformed token. The message does not show the token.
  func secret(environment: Environment = .process) throws -> JoinSecret? {
    if let token {
      Self.hide(token)
      return try JoinSecret(token)
    }
    if let tokenFile { return try JoinSecret(try Self.text(of: tokenFile)) }
    return try environment["WARREN_TOKEN"].map { try JoinSecret($0) }
  }

  /// Overwrites the token in the arguments, which every local user can read in `/proc/PID/cmdline`; see proc(5).
  private static func hide(_ token: String) {
    guard !token.isEmpty else { return }
    for index in 0..<Int(CommandLine.argc) {
      if let found = CommandLine.unsafeArgv[index].flatMap({ strstr($0, token) }) {
        memset(found, 0x78, token.utf8.count)
      }
    }
  }

  private static func text(of path: String) throws -> String {
    let data = path == "-" ? readLine().map { Data($0.utf8) } : FileManager.default.contents(atPath: path)
    guard let data else {
      throw WarrenError(
        .notFound, "--token-file \(path) cannot be read; name a file with the token in it, or - for standard input")
    }
    let text = try ApplyFiles.text(Array(data.prefix(4096)), of: "--token-file \(path)")
    return String(text.drop(while: \.isWhitespace).prefix { !$0.isWhitespace })
  }
}
