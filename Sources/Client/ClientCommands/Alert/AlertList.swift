import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct AlertList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the alerts, and why a delivery fails.",
    discussion: example("warren alert list"), aliases: ["ls"])

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static let header = ["NAME", "FORMAT", "URL", "AFTER", "STACK", "ERROR"]
    static let emptyText = "No alerts found"
    let alert: Warren_V1_AlertReceiver

    var identifier: String { alert.id }

    var cells: [String] {
      [
        alert.name, "\(alert.format)", alert.redactedURL,
        alert.format == .heartbeat ? "-" : DurationText.format(Duration(wire: alert.after)),
        alert.stack.orDash, alert.hasFailure ? alert.failure.reason : "-",
      ]
    }
  }

  func run() async throws {
    try await options.withClient { client in
      try await watching.poll {
        try await format.render(client.allAlerts(options.callOptions), as: Row.init)
      }
    }
  }
}
