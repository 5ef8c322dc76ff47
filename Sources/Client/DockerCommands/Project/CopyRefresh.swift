import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import WarrenAPI
import WarrenProto

/// Sends the changed files of read-only relative paths for `compose restart`, so that a task on another node sees the
/// same files as one beside the checkout. A task's copy cannot change, so such a service gets new tasks.
struct CopyRefresh {
  let files: ProjectFiles
  let client: WarrenClient

  private var project: Project { files.project }
  private var options: ClientSettings { project.options }

  /// - Returns: the ids of the services that run with new tasks now, and so need no restart.
  func run(for services: [Warren_V1_Service]) async throws -> Set<String> {
    var request = try await request(for: services)
    if request.changes.isEmpty { return [] }
    // A deploy does more than a restart may, so only the services with changed files get one.
    let revisions = Dictionary(services.map { ($0.spec.name, $0.revision) }) { first, _ in first }
    let changed = try await send(request, isDryRun: true).services.filter { $0.revision != revisions[$0.spec.name] }
    request.changes.removeAll { change in !changed.contains { $0.spec.name == change.spec.name } }
    if request.changes.isEmpty { return [] }
    let response = try await send(request, isDryRun: false)
    Terminal.notes(changed.map { "read-only files of \($0.spec.name) have changed, so its containers are replaced" })
    let findings = try [Finding](wire: response.findings)
    Terminal.warnings(findings.filter { $0.kind == .dataMissing }.map(\.text))
    let running = response.services.filter { !$0.control.stopped }
    if running.isEmpty { return [] }
    var report = DeployReport(client: client, options: project.waitOptions, waits: true, isText: false)
    report.untilStarted = true
    try await report.finish(running.map { ApplyResult(service: $0) }, findings: findings, operation: "")
    for service in running { Terminal.note("✓ Service restarted: \(service.spec.name)") }
    return Set(running.map(\.id))
  }

  private func request(for services: [Warren_V1_Service]) async throws -> Warren_V1_ApplyServicesRequest {
    var request = Warren_V1_ApplyServicesRequest()
    var users = try services.filter { !$0.deleting }.map(ClusterService.init(wire:)).filter { service in
      let container = service.spec.task.container
      return !container.configs.isEmpty || container.mounts.contains { $0.kind == .tmpfs && $0.readOnly }
    }
    if users.isEmpty { return request }
    let nodes = try await client.clusterNodes(options.callOptions)
    for service in users where try await staysWithOriginals(service, among: nodes) {
      users.removeAll { $0.id == service.id }
    }
    guard !users.isEmpty, let declared = readFiles() else { return request }
    let local = nodes.first(where: \.runsTasksOnThisMachine)
    let paths = LocalPaths(declared, home: local.map { LocalPaths.Home(node: $0.id, isOnlyWorker: false) })
    var unsent: Set<String> = []
    for service in users {
      var spec = service.spec
      Terminal.warnings(paths.refreshCopies(in: &spec, from: declared))
      guard spec != service.spec else { continue }
      unsent.formUnion(spec.task.container.configs.filter { !$0.isPinned }.map(\.name))
      request.changes.append(
        .with {
          $0.spec = spec.wire
          $0.version = service.meta.version
        })
    }
    request.stack = project.name
    // That makes none of them an orphan, and leaves their images and their stops alone.
    request.inactiveServices = try await project.deployed(withOrphans: true, client).map(\.spec.name)
    request.secrets = paths.set.secrets.filter { $0.kind == .config && unsent.contains($0.name) }.map { config in
      .with {
        $0.kind = .config
        $0.name = config.name
        $0.labels = config.labels
        $0.data = .init(config.data)
      }
    }
    return request
  }

  /// Such a service reads no copy, so it keeps its containers, as under Compose.
  private func staysWithOriginals(_ service: ClusterService, among nodes: [ClusterNode]) async throws -> Bool {
    guard let home = service.spec.task.container.options.livePaths.first?.nodeID else { return false }
    if nodes.filter(\.isWorker).map(\.id) == [home] { return true }
    if service.spec.task.placement.constraints.contains("node.id==\(home)") { return true }
    let tasks = try await client.allTasks(service: service.id.rawValue, currentOnly: true, options.callOptions)
    return !tasks.isEmpty && tasks.allSatisfy { $0.isPinned && $0.nodeID == home.rawValue }
  }

  /// A restart needs less of the files than a deploy, so it goes on if they cannot be read whole.
  private func readFiles() -> DocumentSet? {
    do { return try files.declared() } catch {
      Terminal.warn("changes of read-only paths are not sent: \(WarrenError.message(of: error))")
      return nil
    }
  }

  private func send(
    _ request: Warren_V1_ApplyServicesRequest, isDryRun: Bool
  ) async throws -> Warren_V1_ApplyServicesResponse {
    var request = request
    request.dryRun = isDryRun
    request.requestID = newRequestID()
    return try await client.call { [request] in try await $0.applyServices(request, options: options.callOptions) }
  }
}
