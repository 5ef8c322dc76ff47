import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit

struct ComposeWait: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "wait", abstract: "Wait until the running containers of services have exited.",
    discussion: example("warren compose wait test", note: "It exits with the status of the container that ends last."))

  @Argument(help: "Services, as the Compose file names them.") var services: [String]
  @Flag(help: "Then take the project down.") var downProject = false
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let project = try Project(common, naming: services)
    let status = try await project.options.withClient { client in
      let containers = try await project.containers(of: project.deployed(services, client), withOneOffs: true, client)
        .filter { !$0.isAtRest }
      if containers.isEmpty {
        throw WarrenError(.failedPrecondition, "no container of these services runs; see 'warren compose ps -a'")
      }
      let last = try await withThrowingTaskGroup(of: Int32.self) { group in
        for container in containers {
          group.addTask {
            let code = try await ExitWait(client: client, options: project.options).nextExit(of: container.task)
            Terminal.line("container \"\(container.task.id)\" exited with status code \(code)")
            return code
          }
        }
        return try await group.reduce(0) { $1 }
      }
      if downProject { try await project.deleteStack(isDown: true, client) }
      return last
    }
    throw ExitCode(status)
  }
}
