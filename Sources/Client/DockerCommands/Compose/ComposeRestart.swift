import ArgumentParser
import ClientKit
import CommandKit
import Manifests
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
    let project = try files?.project ?? Project(withoutFiles: common)
    let keys = noDeps ? services : project.restarting(with: services)
    try await project.options.withClient { client in
      let deployed = try await project.deployed(keys, client).filter { !$0.wasNeverStarted }
        // Skip an enabled scheduled job unless the user named it: a restart would end its current run for good.
        .filter { !$0.spec.hasSchedule || $0.control.stopped || services.contains(project.key($0.spec.name)) }
      let replaced = try await files.map { CopyRefresh(files: $0, client: client) }?.run(for: deployed) ?? []
      try await project.control(.restart, deployed.filter { !replaced.contains($0.id) }, grace: stopping.grace, client)
    }
  }
}
