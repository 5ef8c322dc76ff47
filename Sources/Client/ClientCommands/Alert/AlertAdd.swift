import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Manifests
import WarrenAPI
import WarrenProto

struct AlertAdd: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "add", abstract: "Add a URL that is notified when a condition begins or ends.",
    discussion: example(
      "warren alert add phone https://ntfy.example.com/warren --format ntfy",
      "warren alert add shop - --format slack --stack shop --after 5m",
      "warren alert add mail 'smtps://USER:PASSWORD@mail.example.com?from=warren@example.com&to=me@example.com'",
      "warren alert add alive https://monitor.example.com/ping/1234 --heartbeat",
      note: "The URL is stored sealed. Give - in its place to keep it out of the shell's history."))

  enum Format: String, Choice {
    case json, ntfy, slack, discord

    var wire: Warren_V1_AlertFormat {
      switch self {
      case .json: .json
      case .ntfy: .ntfy
      case .slack: .slack
      case .discord: .discord
      }
    }
  }

  @Argument(help: "Its name, with which each message begins.") var name: String
  @Argument(help: "An http, https, smtp or smtps URL, or - to read it from standard input.") var url: String
  @Option(help: "The format of the messages (default: json).") var format: Format?
  @Option(durationHelp: "How long a condition must last before it is sent (default: 1m).")
  var after: Duration?
  @Option(help: ArgumentHelp("Send only the conditions that affect this stack.", valueName: "name")) var stack: String?
  @Flag(help: "Send no conditions, but call the URL every minute while the cluster has a leader.") var heartbeat = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var output: OutputOptions

  func validate() throws {
    if heartbeat, format != nil || after != nil || stack != nil {
      throw ValidationError("--heartbeat sends no conditions; leave out --format, --after and --stack")
    }
    if stack?.isEmpty == true { throw ValidationError("--stack names no stack; leave it out for all conditions") }
  }

  func run() async throws {
    let request = try Warren_V1_AddAlertRequest.with {
      $0.name = name
      $0.url = try readURL()
      $0.format = heartbeat ? .heartbeat : (format ?? .json).wire
      if let after { $0.after = after.wire }
      $0.stack = stack ?? ""
      $0.requestID = newRequestID()
    }
    let answer = try await options.call { try await $0.addAlert(request, options: $1) }
    let alert = answer.alert
    let text = "✓ Alert added: \(name)\n  URL: \(alert.redactedURL)\n  Try it: warren alert test \(name)\n"
    try output.print(alert, id: alert.id, text: text)
    if !answer.warning.isEmpty { Terminal.warnings(["\(alert.redactedURL) does not answer; \(answer.warning)"]) }
  }

  private func readURL() throws -> String {
    guard url == "-" else { return url }
    var text = try ApplyFiles.text(Array(try SecretInput.read("-", for: .secret)), of: "standard input")
    while text.last?.isWhitespace == true { text.removeLast() }
    return text
  }
}
