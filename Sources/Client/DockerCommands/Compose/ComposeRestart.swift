import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Manifests
import WarrenAPI
import WarrenProto

struct ComposeRestart: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restart", abstract: "Restart the containers, with the same image and configuration.",
    discussion: example(
      "warren compose restart", "warren compose restart web",
      note: "Changed files of read-only relative paths are sent to the other nodes, which replaces the containers."))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @Flag(help: "Do not restart the services that depend on them with 'restart: true'.") var noDeps = false
  @OptionGroup var stopping: StopTimeout
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let files = try ProjectFiles.ifAny(common, naming: services)
    let found = try files?.project ?? Project(withoutFiles: common)
    try await found.change { client in
      let project = try await found.outlined(client)
      let keys = noDeps ? services : project.restarting(with: services)
      let deployed = try await project.deployed(keys, client).filter {
        let isNamed = services.contains(project.key($0.spec.name))
        return try isNamed ? !$0.wasNeverStarted : ClusterService(wire: $0).restartsWithStack
      }
      let replaced = try await files.map { CopyRefresh(files: $0, client: client) }?.run(for: deployed) ?? []
      try await project.control(.restart, deployed.filter { !replaced.contains($0.id) }, grace: stopping.grace, client)
    }
  }
}
