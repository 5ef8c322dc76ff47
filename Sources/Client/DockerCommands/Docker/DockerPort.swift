import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit

struct DockerPort: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "port", abstract: "List the published ports of a container.",
    discussion: example("warren docker port shop-web-1", "warren docker port shop-web-1 80/tcp"))

  @Argument(help: "Name or id.") var container: String
  @Argument(help: "Print only the addresses of this port in the container: PORT or PORT/udp.") var port: String?

  func run() async throws {
    let ports = try await ContainerIndex.connected { try $0.find(container).ports }
    try lines(for: ports).forEach(Terminal.safeLine)
  }

  func lines(for ports: [PublishedPort]) throws -> [String] {
    let rows = ports.sorted(on: \.containerPort).map { ("\($0.containerPort)/\($0.transport)", $0.hostAddress) }
    guard let port else { return rows.map { "\($0) -> \($1)" } }
    let wanted = port.contains("/") ? port : "\(port)/tcp"
    let addresses = rows.compactMap { $0 == wanted ? $1 : nil }
    if !addresses.isEmpty { return addresses }
    throw WarrenError(.notFound, "\(container) does not publish \(wanted); see 'warren docker port \(container)'")
  }
}
