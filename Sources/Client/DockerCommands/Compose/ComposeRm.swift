import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct ComposeRm: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rm", abstract: "Delete the services whose containers have stopped.",
    discussion: example("warren compose rm", "warren compose rm --stop web", note: "Named volumes are kept."))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @Flag(name: .shortAndLong, help: "Also delete those that run.") var stop = false
  @Flag(name: .shortAndLong, help: "Move their anonymous volumes to the trash.") var volumes = false
  // Accepted for compatibility, and ignored: this command never asks for confirmation.
  @Flag(name: .shortAndLong, help: .hidden) var force = false
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let project = try Project(common, naming: services)
    try await project.change { client in
      let deployed = try await project.deployed(services, client)
      let alive = try await project.containers(of: deployed, withOneOffs: true, client).filter { $0.state != .exited }
      // A scheduled job has no container between its runs, but does not count as stopped.
      let leaving = deployed.filter { service in
        let isIdle = !service.spec.hasSchedule && !service.waitsToStart || service.control.stopped
        return stop || isIdle && !alive.contains { $0.task.serviceID.rawValue == service.id }
      }
      if leaving.isEmpty { return Terminal.notes(["no stopped containers"]) }
      try await project.delete(leaving, isDown: !volumes, withAnonymousVolumes: volumes, client)
    }
  }
}
