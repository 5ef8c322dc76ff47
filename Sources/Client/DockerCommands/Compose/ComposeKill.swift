import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying

struct ComposeKill: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "kill", abstract: "Send a signal to the containers.",
    discussion: example("warren compose kill", "warren compose kill -s HUP web"))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @Option(name: .shortAndLong, help: "Name or number of the signal.") var signal = "SIGKILL"
  @Flag(help: "Include the services that the file does not have.") var removeOrphans = false
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let project = try Project(common, naming: services)
    try await project.change { client in
      let deployed = try await project.deployed(services, withOrphans: removeOrphans, client)
      let alive = try await project.containers(of: deployed, client).filter { $0.state != .exited }
      let names = Set(alive.map(\.task.serviceName)).sorted()
      if names.isEmpty { return Terminal.notes(["no container to kill"]) }
      try await ServiceControlCall(client: client, options: project.options).kill(names, signal: signal)
      Terminal.safeNote("✓ Sent \(signal) to \(names.joined(separator: ", "))")
    }
  }
}
