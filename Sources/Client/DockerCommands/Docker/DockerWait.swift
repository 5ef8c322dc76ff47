import ArgumentParser
import CommandKit

struct DockerWait: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "wait", abstract: "Wait until containers have exited, and print their exit statuses.",
    discussion: example("warren docker wait shop-migrate-1"))

  @Argument(help: "Names or ids.") var containers: [String]

  func run() async throws {
    try await ContainerIndex.connected { index in
      for container in try containers.map(index.find) {
        let code = try await ExitWait(client: index.client, options: index.options).nextExit(of: container.task)
        Terminal.line("\(code)")
      }
    }
  }
}
