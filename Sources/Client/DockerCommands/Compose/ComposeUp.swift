import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Manifests
import Takeover
import WarrenAPI
import WarrenProto

struct ComposeUp: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "up", abstract: "Create or update the services, and start them.",
    discussion: example(
      "warren compose up -d", "warren compose up -d --build web", "warren compose up -d --from-docker",
      note: "Without -d it follows the logs, and Ctrl-C stops the services."))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @Flag(name: .shortAndLong, help: "Return when the containers have started.") var detach = false
  @OptionGroup var waiting: HealthWaitOptions
  @Flag(help: "Do not wait to see that the new containers stay up; the managers still watch them.")
  var noMonitor = false
  @Flag(help: "Replace the containers even if nothing has changed.") var forceRecreate = false
  @Flag(help: "Also replace the containers of the dependencies.") var alwaysRecreateDeps = false
  @Flag(help: "Replace no container, even if its configuration has changed.") var noRecreate = false
  @Flag(
    name: [.customShort("V"), .long],
    help: "Replace the containers, and move their anonymous volumes to the trash.")
  var renewAnonVolumes = false
  @Flag(help: "Create the services stopped.") var noStart = false
  @Option(help: ArgumentHelp("Run this many replicas (repeatable).", valueName: "service=count"))
  var scale: [String] = []
  @Flag(help: "Show what would change, and change nothing.") var dryRun = false
  @Flag(help: "With --dry-run: also print the values that may be secret.") var showValues = false
  @Flag(help: "Back up, try the change on a copy of the data first, and roll back if it fails.") var rehearse = false
  @Flag(help: "Take the project over from Docker on this machine, with its images and volumes.") var fromDocker = false
  // Accepted for compatibility, and ignored: this command never asks for confirmation.
  @Flag(name: .shortAndLong, help: .hidden) var yes = false
  // Accepted for compatibility, and ignored: there is no menu of keys.
  @Flag(help: .hidden) var menu = false
  @OptionGroup var preparing: PreparationOptions
  @OptionGroup(title: "Without --detach") var attaching: AttachOptions
  @OptionGroup(title: "Project") var common: ProjectOptions

  private var isAttached: Bool { !detach && !waiting.wait && !noStart }

  func validate() throws {
    _ = try replicas()
    if noRecreate, forceRecreate || alwaysRecreateDeps {
      throw ValidationError("--no-recreate contradicts --force-recreate and --always-recreate-deps; leave one out")
    }
    if renewAnonVolumes, noRecreate || rehearse || fromDocker {
      throw ValidationError("--renew-anon-volumes takes none of --no-recreate, --rehearse and --from-docker")
    }
    if rehearse, fromDocker || dryRun || noStart {
      throw ValidationError("--rehearse takes none of --from-docker, --dry-run and --no-start")
    }
    if noMonitor, rehearse || fromDocker {
      throw ValidationError("--rehearse and --from-docker must see the containers stay up; leave --no-monitor out")
    }
    let changesImages = preparing.build || preparing.pull == .always
    let followsLogs = isAttached && !dryRun
    let changesWhatRuns = noStart || !services.isEmpty || changesImages
    if fromDocker, followsLogs || changesWhatRuns || preparing.ignoreDocker {
      throw ValidationError(
        "--from-docker moves the whole project as it runs; use 'warren compose up -d --from-docker'")
    }
    if !isAttached, attaching.aborts(on: 1) {
      throw ValidationError("--exit-code-from and --abort-on-container-* cannot be combined with --detach or --wait")
    }
  }

  private func replicas() throws -> [String: Int] { try ComposeScale.replicas(scale) }

  func scope(in project: Project) throws -> Warren_V1_DeployScope {
    _ = try project.keys(Array(replicas().keys) + attaching.namedServices)
    let named = Set(try project.keys(services).map(project.serviceName))
    let keys = try project.keys(services, withDependencies: !preparing.noDeps)
    var scope = Warren_V1_DeployScope()
    scope.names = keys.map(project.serviceName).sorted()
    scope.recreated = scope.names.filter { named.contains($0) ? forceRecreate || renewAnonVolumes : alwaysRecreateDeps }
    scope.renewAnonymousVolumes = renewAnonVolumes
    scope.keepTemplates = noRecreate
    scope.noStart = noStart
    scope.skipDependencies = preparing.noDeps
    return scope
  }

  func run() async throws {
    var files = try ProjectFiles(common, naming: services)
    files.project.waitTimeout = waiting.timeout
    let project = files.project
    let scope = try scope(in: project)
    try await project.change(isDryRun: dryRun) { client in
      var request = try ProjectDeploy.request(
        for: files, replicas: replicas(), preparing, runsOnce: attaching.exitCodeFrom, isDryRun: dryRun)
      request.rehearses = rehearse
      request.showsValues = showValues
      if fromDocker,
        try await TakeoverRun.run(project: request, client, project.options, waitOptions: project.waitOptions)
      {
        return
      }
      let deploy = try await ProjectDeploy(
        request, in: project, keys: Set(scope.names.map(project.key)), preparing, client)
      if dryRun { return try await deploy.show(scope) }
      let attached = isAttached ? try await AttachedUp(project, attaching, client) : nil
      let committed = try await deploy.commit(scope)
      if let attached { throw ExitCode(try await attached.run(committed.services, named: services)) }
      if !noStart { try await deploy.wait(for: committed, untilHealthy: waiting.wait, skipsMonitor: noMonitor) }
    }
  }
}
