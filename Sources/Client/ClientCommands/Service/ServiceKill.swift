import ArgumentParser
import ClientKit
import CommandKit
import Deploying

struct ServiceKill: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "kill", abstract: "Send a signal to the containers of services.",
    discussion: example(
      "warren service kill web", "warren service kill web --signal HUP",
      note: "After SIGKILL a service is stopped. After any other signal its restart policy applies."))

  @Argument(help: "Names or ids of the services.", completion: .serviceNames) var names: [String]
  @Option(name: .shortAndLong, help: "Name or number of the signal.") var signal = "SIGKILL"
  @OptionGroup var options: GlobalOptions

  func run() async throws {
    try await options.withClient { client in
      try await ServiceControlCall(client: client, options: options.settings).kill(names, signal: signal)
      Terminal.safeLine("✓ Sent \(signal) to \(names.joined(separator: ", "))")
    }
  }
}
