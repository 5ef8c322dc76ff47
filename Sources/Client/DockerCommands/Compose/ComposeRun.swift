import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Manifests
import WarrenAPI
import WarrenProto

struct ComposeRun: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Run a command in a new container of a service.",
    discussion: example(
      "warren compose run --rm web migrate", "warren compose run --rm --entrypoint sh web",
      note: "It starts the service's dependencies first, and exits with the command's status."))

  @Argument(help: "The service.") var service: String
  @Argument(help: "The command and its arguments (default: the service's).") var command: [String] = []
  @Flag(help: "Remove the container when it exits.") var rm = false
  @Flag(name: .shortAndLong, help: "Run in the background, and print the task's id.") var detach = false
  @Option(help: "A name for the container, for 'warren docker'.") var name: String?
  @Option(help: "In place of the service's entrypoint.") var entrypoint: String?
  @Option(name: .shortAndLong, help: ArgumentHelp("Add a label.", valueName: "key=value")) var label: [String] = []
  @Option(name: .shortAndLong, help: ArgumentHelp("Add a mount.", valueName: "source:target")) var volume: [String] = []
  @Option(name: .shortAndLong, help: ArgumentHelp("Publish a port.", valueName: "host:container"))
  var publish: [String] = []
  @Flag(name: [.customShort("P"), .long], help: "Publish the service's ports.") var servicePorts = false
  @OptionGroup var process: ProcessOptions
  @OptionGroup var preparing: PreparationOptions
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let files = try ProjectFiles(common, naming: [service])
    let project = files.project
    let keys = try project.keys([service], withDependencies: !preparing.noDeps)
    let status = try await project.change { client in
      let request = try ProjectDeploy.request(for: files, preparing)
      let deploy = try await ProjectDeploy(request, in: project, keys: keys, preparing, client)
      let dependencies = keys.subtracting(try project.keys([service])).map(project.serviceName)
      if !dependencies.isEmpty {
        let committed = try await deploy.commit(.with { $0.names = dependencies })
        try await deploy.wait(for: committed, untilHealthy: false)
        try await deploy.waitForConditions(of: service, among: committed.services)
      } else if preparing.removeOrphans {
        let deployed = try await project.deployed(withOrphans: true, client)
        try await project.delete(deployed.filter { project.entry(project.key($0.spec.name)) == nil }, client)
      }
      if let name { try await ContainerIndex(client, project.options).requireFree(name) }
      var run = oneOff(in: project)
      run.env = ShellVariables.assignments(process.env, from: try files.variables())
      run.declared = try await deploy.request(for: service, mounts: volume)
      return try await run.run(client)
    }
    throw ExitCode(status)
  }

  private func oneOff(in project: Project) -> OneOffRun {
    var run = OneOffRun(service: project.serviceName(service), options: project.options)
    run.command = command
    run.entrypoint = entrypoint
    run.user = process.user
    run.workdir = process.workdir
    run.labels = label + (name.map { ["\(ServiceSpec.containerNameLabel)=\($0)"] } ?? [])
    run.volumes = volume
    run.publish = publish
    run.servicePorts = servicePorts
    run.detach = detach
    run.removes = rm
    run.passesInput = !process.noInteractive && !detach
    run.keepsInputOpen = !process.noInteractive && detach
    run.tty = process.usesTerminal && !detach
    return run
  }
}
