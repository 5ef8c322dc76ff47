import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit

struct ComposePortCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "port", abstract: "Print the address at which a port is published.",
    discussion: example("warren compose port web 80"))

  enum Transport: String, Choice { case tcp, udp }

  @Argument(help: "The service.") var service: String
  @Argument(help: "The port in the container.") var port: UInt16
  @Option(name: .customLong("protocol"), help: "Of the port.") var transport = Transport.tcp
  @Option(help: "Number of the replica.") var index: Int?
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let project = try Project(common, naming: [service])
    let container = try await project.options.withClient {
      try await project.runningContainer(of: service, index: index, $0)
    }
    let ports = container.ports.filter { $0.containerPort == port && ($0.transport == .tcp) == (transport == .tcp) }
    guard let found = ports.first else {
      throw WarrenError(.notFound, "\(container.name) does not publish \(port)/\(transport); see 'warren compose ps'")
    }
    Terminal.line(found.hostAddress)
  }
}
