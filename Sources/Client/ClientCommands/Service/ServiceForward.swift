import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit

struct ServiceForward: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "forward", abstract: "Bring a TCP port of a service to this machine's loopback, until Ctrl-C.",
    discussion: example(
      "warren service forward shop_db 5432", "warren service forward shop_db 15432:5432",
      note: "The port need not be published. With the local port 0, a free one is chosen."))

  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @Argument(help: ArgumentHelp("The container's port, and a different local one.", valueName: "[local:]port"))
  var ports: String
  @OptionGroup var options: GlobalOptions

  private func numbers() throws -> (local: UInt16, remote: UInt16) {
    guard let match = ports.wholeMatch(of: /(?:([0-9]+):)?([0-9]+)/), let remote = UInt16(match.2), remote > 0,
      let local = UInt16(match.1 ?? match.2)
    else { throw ValidationError("\(ports.quoted) is not [LOCAL:]PORT; use for example 5432 or 15432:5432") }
    return (local, remote)
  }

  func validate() throws { _ = try numbers() }

  func run() async throws {
    let (local, remote) = try numbers()
    try await options.withClient { client in
      let service = try await client.service(name, options.callOptions).spec.name
      try await PortForward(service: service, port: remote, client: client, options: options.settings).run(on: local)
    }
  }
}
