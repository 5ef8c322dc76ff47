import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import Takeover
import WarrenAPI
import WarrenProto

/// Deploys a project's services for `up` and `run`. All output goes to standard error, except a dry run's plan.
struct ProjectDeploy {
  private let project: Project
  private let client: WarrenClient
  private let deployment: Deployment
  private let request: DeployRequest

  /// Prepares the images of the services in `keys`.
  /// - Parameter request: the result of `request(for:)`.
  init(
    _ request: DeployRequest, in project: Project, keys: Set<String>, _ preparing: PreparationOptions,
    _ client: WarrenClient
  ) async throws {
    self.project = project
    self.client = client
    deployment = try await Deployment(client, project.options)
    try await DockerGuard.check(request, among: deployment.nodes, client, project.options)
    var request = request
    if !ProjectImages.areLeftToNodes(request.documents, preparing) {
      try await ProjectImages(request.documents, in: project, client)
        .prepare(Set(keys.map(project.serviceName)), preparing, for: &request)
    }
    self.request = request
  }

  /// Reads and checks the files.
  /// - Parameters:
  ///   - replicas: replica counts by service key, which override the counts in the file.
  ///   - runsOnce: the key of a service that must not be restarted, because its first exit status is the result.
  static func request(
    for files: ProjectFiles, replicas: [String: Int] = [:], _ preparing: PreparationOptions, runsOnce: String? = nil,
    isDryRun: Bool = false
  ) throws -> DeployRequest {
    let project = files.project
    var declared = try files.declared()
    for (index, spec) in declared.services.map(\.spec).enumerated() {
      if project.key(spec.name) == runsOnce { declared.services[index].spec.task.restart.condition = .none }
      guard let count = replicas[project.key(spec.name)] else { continue }
      if spec.mode == .global {
        throw WarrenError(.invalidArgument, "service \(spec.name) is global; leave it out of --scale")
      }
      declared.services[index].spec.mode = .replicated(replicas: count)
    }
    var request = DeployRequest(
      documents: declared, isDryRun: isDryRun, ignoresUnsupported: preparing.ignoreUnsupported,
      useLocal: preparing.useLocal)
    request.prunes = try preparing.removeOrphans || files.isOn("COMPOSE_REMOVE_ORPHANS")
    request.reportsOrphans = try !files.isOn("COMPOSE_IGNORE_ORPHANS")
    request.intent.builds = !preparing.noBuild
    request.intent.startExited = true
    request.intent.fromComposeUp = true
    // Pull only missing images. Otherwise `down` followed by `up` could upgrade a database by accident.
    request.intent.pullMissing = true
    request.ignoresDocker = preparing.ignoreDocker
    try request.check()
    return request
  }

  func show(_ scope: Warren_V1_DeployScope) async throws {
    try await deployment.show(deployment.plan(request(in: scope)), isText: true, showingValues: request.showsValues)
  }

  /// Sends the files that a service needs, and returns the request that would deploy it.
  /// - Parameter mounts: the values of `run --volume`, which may name any volume of the file.
  func request(for key: String, mounts: [String]) async throws -> Warren_V1_ApplyServicesRequest {
    var single = request
    single.prunes = false
    single.reportsOrphans = false
    single.intent.scope.names = [project.serviceName(key)]
    single.intent.scope.extraVolumes = mounts.map { "\(project.name)_\($0.prefix { $0 != ":" })" }
    // The plan is that of a deploy, which would claim the service's ports. A run only borrows them.
    let index = single.documents.services.firstIndex { $0.spec.name == project.serviceName(key) }
    let ports = index.map { exchange(&single.documents.services[$0].spec.task.ports, with: []) } ?? []
    let plan = try await deployment.plan(single)
    try await LocalFileSender(client: client, options: project.options).send(plan)
    Terminal.notes(
      plan.preview.resolvedPaths.filter(\.volume.path.isEmpty).map {
        "what the run writes to \($0.target) goes to volume \($0.volume.name), not to this machine"
      })
    var commit = plan.commit
    for (index, service) in commit.intent.services.enumerated() where service.spec.name == project.serviceName(key) {
      commit.intent.services[index].spec.task.ports = ports.map(\.wire)
    }
    return commit
  }

  func commit(_ scope: Warren_V1_DeployScope) async throws -> Warren_V1_ApplyServicesResponse {
    let response = try await deployment.deploy(request(in: scope))
    response.printNotes()
    return response
  }

  func wait(
    for response: Warren_V1_ApplyServicesResponse, untilHealthy: Bool, skipsMonitor: Bool = false
  ) async throws {
    var report = DeployReport(client: client, options: project.waitOptions, waits: true, isText: false)
    report.untilStarted = !untilHealthy
    report.skipsMonitor = skipsMonitor
    report.notesRollouts = true
    if response.previousDeploy != 0 { report.wayBack = "warren stack rollback \(project.name)" }
    try await report.finish(response.results, findings: .init(wire: response.findings), operation: response.operationID)
  }

  /// Waits until the dependencies of a service are healthy or have completed, as its `depends_on` asks.
  func waitForConditions(of key: String, among dependencies: [Warren_V1_Service]) async throws {
    let specs = request.documents.services.map(\.spec)
    guard let spec = specs.first(where: { $0.name == project.serviceName(key) }) else { return }
    let names = Set(spec.startsAfter).subtracting(spec.startsAfterStart)
    let awaited = dependencies.filter { names.contains($0.spec.name) }
    if awaited.isEmpty { return }
    var wait = VerdictWait(for: awaited, client, project.options)
    wait.request.watch.jobs = spec.startsAfterCompletion
    wait.request.watch.optional = spec.startsAfterOptional
    try await wait.wait()
  }

  private func request(in scope: Warren_V1_DeployScope) -> DeployRequest {
    var request = request
    request.intent.scope = scope
    return request
  }
}
