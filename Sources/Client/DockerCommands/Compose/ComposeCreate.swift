import ArgumentParser
import ClientKit
import CommandKit
import WarrenProto

struct ComposeCreate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Create or update the services, and start no new one.",
    discussion: example("warren compose create", note: "It is 'up --no-start'."))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @Flag(help: "Replace the containers even if nothing has changed.") var forceRecreate = false
  @Flag(help: "Replace no container, even if its configuration has changed.") var noRecreate = false
  @OptionGroup var preparing: PreparationOptions
  @OptionGroup(title: "Project") var common: ProjectOptions

  func validate() throws {
    if noRecreate, forceRecreate { throw ValidationError("--no-recreate contradicts --force-recreate; leave one out") }
  }

  func run() async throws {
    let files = try ProjectFiles(common, naming: services)
    let project = files.project
    let keys = try project.keys(services, withDependencies: !preparing.noDeps)
    var scope = Warren_V1_DeployScope()
    scope.names = keys.map(project.serviceName).sorted()
    scope.recreated = forceRecreate ? try project.keys(services).map(project.serviceName) : []
    scope.keepTemplates = noRecreate
    scope.noStart = true
    try await project.change { client in
      let request = try ProjectDeploy.request(for: files, preparing)
      _ = try await ProjectDeploy(request, in: project, keys: keys, preparing, client).commit(scope)
    }
  }
}
