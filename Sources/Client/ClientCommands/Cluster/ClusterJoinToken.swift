import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct ClusterJoinToken: AsyncParsableCommand {
  enum Role: String, Choice {
    case worker, manager

    var wire: Warren_V1_Role { self == .worker ? .worker : .manager }
    /// Returns the command that joins a machine in this role.
    func command(_ address: String, _ token: String) -> String {
      self == .worker
        ? "warren worker start --manager \(address) --token \(token)"
        : "warren manager join --leader \(address) --token \(token)"
    }
  }

  static let configuration = CommandConfiguration(
    commandName: "join-token", abstract: "Create a join token for workers or managers.",
    discussion: example(
      "warren cluster join-token worker", "warren cluster join-token manager --ttl 1h",
      "warren cluster join-token worker --rotate",
      note: "Any number of machines can join with a token until it expires."))

  @Argument(help: "The role to join in: worker or manager.") var role: Role
  @Flag(help: "Make all earlier tokens of this role invalid.") var rotate = false
  @Option(durationHelp: "How long the token is valid (default: 24h).")
  var ttl: Duration?
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_GenerateJoinTokenRequest.with {
      $0.role = role.wire
      $0.rotate = rotate
      if let ttl { $0.ttl = ttl.wire }
    }
    let answer = try await options.call { try await $0.generateJoinToken(request, options: $1) }
    let text = Self.text(answer.token, role, life: ttl ?? .seconds(86_400), address: answer.managerAddress)
    try format.print(answer, id: answer.token, text: text)
    if format.isText, Terminal.Stream.output.isTerminal {
      Terminal.note(
        "Add --detach to leave the node to systemd. Where the manager's name does not resolve, write its IP address.")
    }
  }

  /// Scripts written for the Go version of Warren parse this output, so its format must not change.
  static func text(_ token: String, _ role: Role, life: Duration, address: String) -> String {
    """
    Join token for \(role.rawValue):

        \(token)

    This token expires in \(words(life)).

    To join a \(role.rawValue) to the cluster, run:
        \(role.command(address, token))

    """
  }

  /// Spells out a token's lifetime, such as `24 hours` or `90 minutes`.
  static func words(_ life: Duration) -> String {
    let seconds = life.components.seconds
    let (count, unit) =
      seconds.isMultiple(of: 3600)
      ? (seconds / 3600, "hour") : seconds.isMultiple(of: 60) ? (seconds / 60, "minute") : (seconds, "second")
    return counted(count, unit)
  }
}
