import ArgumentParser
import ClusterModel
import CommandKit
import Manifests
import WarrenAPI
import WarrenProto

/// Deploys services of a project, for `up` and `run`. All but the plan of a dry run goes to standard error.
struct ProjectDeploy {
  private let project: Project
  private let client: WarrenClient
  private let nodes: [ClusterNode]
  private let images: [String: String]
  private let reportsOrphans: Bool
  private var deployment: Deployment

  /// Checks the files, and prepares the images of `keys`.
  /// - Parameters:
  ///   - replicas: by key, in place of the file's.
  ///   - runsOnce: the key of a service whose first exit is the result, so that a failure is not restarted.
  init(
    _ files: ProjectFiles, keys: Set<String>, replicas: [String: Int] = [:], _ preparing: PreparationOptions,
    runsOnce: String? = nil, isDryRun: Bool = false, _ client: WarrenClient
  ) async throws {
    let project = files.project
    self.project = project
    self.client = client
    var declared = try files.declared()
    for index in declared.services.indices {
      let count = replicas[project.key(declared.services[index].spec.name)]
      try Self.adjust(&declared.services[index], replicas: count)
      if project.key(declared.services[index].spec.name) == runsOnce {
        declared.services[index].spec.task.restart.condition = .none
      }
    }
    var deploying = try DeployOptions.parse([])
    deploying.dryRun = isDryRun
    deploying.build = !preparing.noBuild
    deploying.ignoreUnsupported = preparing.ignoreUnsupported
    deploying.useLocal = preparing.useLocal
    deployment = try Deployment(
      declared: declared, deploying: deploying, waiting: .parse([]), options: project.options, format: .parse([]))
    try deployment.check()
    let source = try await ProjectImages(declared, in: project, client)
    nodes = source.nodes
    images = try await source.prepare(Set(keys.map(project.serviceName)), preparing, isDryRun: isDryRun)
    reportsOrphans = try !files.isOn("COMPOSE_IGNORE_ORPHANS")
    deployment.prunes = try preparing.removeOrphans || files.isOn("COMPOSE_REMOVE_ORPHANS")
  }

  private static func adjust(_ service: inout DeclaredService, replicas: Int?) throws(WarrenError) {
    // Only a pull moves a tag, so that `down` and `up` do not upgrade a database.
    if service.statedPullPolicy == nil { service.spec.task.container.options.pullPolicy = .missing }
    guard let replicas else { return }
    if service.spec.mode == .global {
      throw WarrenError(.invalidArgument, "service \(service.spec.name) is global; leave it out of --scale")
    }
    service.spec.mode = .replicated(replicas: replicas)
  }

  func show(_ scope: DeployScope) async throws { try await withPlan(scope) { try await deployment.show($0, client) } }

  /// Sends the files that a service needs, and returns the request that would deploy it.
  /// - Parameter mounts: of `run --volume`, which may name any volume of the file.
  func request(for key: String, mounts: [String]) async throws -> Warren_V1_ApplyServicesRequest {
    var single = self
    single.deployment.prunes = false
    var scope = DeployScope(names: [project.serviceName(key)], reportsOrphans: false)
    scope.extraVolumes = Set(mounts.map { "\(project.name)_\($0.prefix { $0 != ":" })" })
    return try await single.withPlan(scope) { plan in
      if !plan.findings.contains(where: { $0.kind == .missingExternal }) {
        try await LocalFileSender(client: client, options: project.options).send(plan)
      }
      Terminal.notes(
        plan.preview.resolvedPaths.filter(\.volume.path.isEmpty).map {
          "what the run writes to \($0.target) goes to volume \($0.volume.name), not to this machine"
        })
      return plan.commit
    }
  }

  func commit(_ scope: DeployScope) async throws -> Deployment.Committed {
    try await withPlan(scope) { plan in
      let committed = try await deployment.commit(plan, client)
      // Compose also starts the containers that have exited. The tasks of a new revision run anyway.
      let kept = zip(plan.changes, committed.results).filter { $0.old?.revision == $1.service.revision }
        .filter { change, _ in scope.keepsTemplates || change.old?.waitsToStart == false }
      if scope.starts, !kept.isEmpty {
        try await ServiceControlCall(client: client, options: project.options, waits: false)
          .run(.start, on: kept.map { $1.service.id })
      }
      for change in plan.preview.changes { Terminal.note(TextTable.singleLine("✓ \(change.capitalizedFirst)")) }
      for (change, result) in zip(plan.changes, committed.results) {
        let isStarted = scope.starts && result.wasNothing && change.old?.control.isStopped == true
        Terminal.note(isStarted ? "✓ Service started: \(change.wanted.name)" : result.line(isOver: false))
        result.service.assignedPortLines.forEach(Terminal.note)
      }
      return committed
    }
  }

  func wait(for committed: Deployment.Committed, untilHealthy: Bool) async throws {
    var report = DeployReport(client: client, options: project.waitOptions, waits: true, isText: false)
    report.untilStarted = !untilHealthy
    if committed.response.previousDeploy != 0 { report.wayBack = "warren stack rollback \(project.name)" }
    do {
      try await report.finish(
        committed.results, findings: committed.findings, operation: committed.response.operationID)
    } catch let code as ExitCode { throw ExitCode(ComposeCommandLine.exitCode(for: code.rawValue)) }
    for result in committed.results where result.isRolling {
      let service = try await client.service(result.service.id, project.options.callOptions)
      Terminal.note(result.followed(by: service).line(isOver: true))
    }
  }

  /// Waits until the dependencies of a service are healthy or have completed, as its `depends_on` asks.
  func waitForConditions(of key: String, among dependencies: [Warren_V1_Service]) async throws {
    let specs = deployment.declared.services.map(\.spec)
    guard let spec = specs.first(where: { $0.name == project.serviceName(key) }) else { return }
    let names = Set(spec.startsAfter).subtracting(spec.startsAfterStart)
    let awaited = dependencies.filter { names.contains($0.spec.name) }
    if awaited.isEmpty { return }
    let jobs = Set(spec.startsAfterCompletion)
    let wait = ApplyWait(client: client, timeout: project.options.convergenceTimeout, jobs: jobs)
    try await VerdictWait(client: client, options: project.options, services: awaited, wayBack: nil).wait {
      try await wait.wait(for: awaited.map { ApplyResult(old: nil, new: $0) }) { _ in }
    }
  }

  private func withPlan<Value>(_ scope: DeployScope, _ body: (ApplyPlan) async throws -> Value) async throws -> Value {
    var deployment = deployment
    deployment.scope = scope
    if !reportsOrphans { deployment.scope?.reportsOrphans = false }
    return try await deployment.withPlan(nodes: nodes, images: images, client, body)
  }
}
