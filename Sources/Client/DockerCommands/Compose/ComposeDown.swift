import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import WarrenAPI
import WarrenProto

struct ComposeDown: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "down", abstract: "Stop and delete the services and their networks.",
    discussion: example(
      "warren compose down", "warren compose down --volumes --remove-orphans",
      note: "Volumes are kept without -v. External volumes and the data of paths are always kept."))

  enum Images: String, Choice { case local, all }

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @Flag(name: .shortAndLong, help: "Also move the services' volumes to the trash.") var volumes = false
  @Flag(help: "Also delete the services that the file no longer has.") var removeOrphans = false
  @Option(help: "Also remove images: those built without a name (local), or all.") var rmi: Images?
  @OptionGroup var stopping: StopTimeout
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let files = try ProjectFiles.ifAny(common, naming: services)
    let project = try files?.project ?? Project(withoutFiles: common)
    let options = project.options
    let takesOrphans = try removeOrphans || files?.isOn("COMPOSE_REMOVE_ORPHANS") == true
    let needsDeclarations = volumes || rmi != nil
    let declared = needsDeclarations ? try files?.declared() : nil
    try await project.change { client in
      let all = try await project.deployed(withOrphans: true, client)
      let chosen = Set(try project.choose(services, among: all).map(\.id))
      let leaving = all.filter { service in
        let isChosen = chosen.contains(service.id) || services.isEmpty && service.wasNeverStarted
        var isOrphan: Bool { project.outline != nil && project.entry(project.key(service.spec.name)) == nil }
        return isChosen || takesOrphans && isOrphan
      }
      let isWhole = services.isEmpty && leaving.count == all.count
      var choice = VolumeChoice(stack: project.name, takesAll: files == nil && services.isEmpty)
      choice.add(try leaving.filter { !$0.wasNeverStarted }.map { try ServiceSpec(wire: $0.spec) }, named: files == nil)
      let specs = declared?.services.map(\.spec) ?? []
      choice.add(specs.filter { services.isEmpty || services.map(project.serviceName).contains($0.name) })
      choice.externals = Set(declared?.externals.filter { $0.kind == .volume }.map(\.name) ?? [])
      let ownVolumes = { [choice] in
        try await client.allVolumes(project: project.name, options.callOptions).volumes.filter(choice.belongsToStack)
      }
      let own = volumes ? try await ownVolumes() : []
      // The managers can delete the volumes by themselves only if none of the stack's volumes has to stay.
      let takesAllVolumes = volumes && isWhole && own.allSatisfy(choice.contains)
      for run in try await project.containers(of: leaving, withOneOffs: true, client)
      where run.task.isOneOff && !run.isAtRest {
        Terminal.warn("the one-off command \(run.name) is stopped with its service; 'compose stop' would leave it")
      }
      if let grace = stopping.grace { try await project.control(.stop, leaving, grace: grace, client) }
      if isWhole {
        try await project.deleteStack(isDown: !volumes, withVolumes: takesAllVolumes, client)
      } else {
        try await project.delete(leaving, isDown: !volumes, client)
      }
      if services.isEmpty, !isWhole {
        let names = all.filter { !leaving.contains($0) }.map(\.spec.name).joined(separator: ", ")
        Terminal.notes(["the networks and \(names) stay; --remove-orphans and --profile '*' include them"])
      }
      if rmi != nil {
        let chosen = declared?.services.filter { services.isEmpty || services.contains(project.key($0.spec.name)) }
        try await removeImages(of: chosen ?? [], and: leaving, options, client)
      }
      guard volumes, !takesAllVolumes else { return }
      try await client.finish(ownVolumes(), options.callOptions) { choice.contains($0) && $0.services.isEmpty }
    }
  }

  private func removeImages(
    of declared: [DeclaredService], and deleted: [Warren_V1_Service], _ options: ClientSettings, _ client: WarrenClient
  ) async throws {
    let names = rmi == .all ? declared.map(\.image) + deleted.map(\.spec.task.container.image) : []
    let repositories = declared.filter { rmi == .all || !$0.namesImage }.compactMap(\.build?.repository)
    let inventory = await ImageInventory(of: try await client.clusterNodes(options.callOptions), client)
    let builds = inventory.images.filter { image in repositories.contains { image.reference.hasPrefix("\($0):") } }
    let result = try await client.removeImages(names.flatMap(inventory.copies) + builds, options.callOptions)
    for name in result.removed { Terminal.safeNote("✓ Image removed: \(name)") }
    Terminal.notes(result.inUse.map { "image \($0) is kept, because a container uses it" })
  }
}
