import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import WarrenAPI
import WarrenProto

/// Lets `compose restart` pick up edits to files that are mounted read-only from a relative path. A task on another
/// node mounts an immutable copy instead of the originals, so the edited files are uploaded and the service gets new
/// tasks.
struct CopyRefresh {
  let files: ProjectFiles
  let client: WarrenClient

  private var project: Project { files.project }
  private var options: ClientSettings { project.options }

  /// - Returns: the ids of the services that now run new tasks, and so need no restart.
  func run(for services: [Warren_V1_Service]) async throws -> Set<String> {
    try await noteUnsentFiles(of: services)
    guard var request = try await request(for: services) else { return [] }
    // A deploy changes more than a restart should, so deploy only the services whose files have changed.
    let revisions = Dictionary(services.map { ($0.spec.name, $0.revision) }) { first, _ in first }
    let plan = try await client.apply(request, isDryRun: true, options.callOptions)
    let changed = plan.services.filter { $0.revision != revisions[$0.spec.name] }
    request.intent.scope.names.removeAll { name in !changed.contains { $0.spec.name == name } }
    if request.intent.scope.names.isEmpty { return [] }
    // Services that mount the same file share one config, so a new version of the config replaces the containers of all
    // those services.
    let others = try updated(.service, in: plan).filter { name in !changed.contains { $0.spec.name == name } }
    Terminal.notes(changed.map { "read-only files of \($0.spec.name) have changed, so its containers are replaced" })
    Terminal.notes(others.map { "\($0) mounts the same files, so its containers are replaced too" })
    let response = try await client.apply(request, isDryRun: false, options.callOptions)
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

  /// Returns nil if none of the services has a copy that can be sent from here.
  private func request(for services: [Warren_V1_Service]) async throws -> Warren_V1_ApplyServicesRequest? {
    var users = try services.filter { !$0.deleting }.map(ClusterService.init(wire:)).filter { service in
      let container = service.spec.task.container
      return !container.configs.isEmpty || container.mounts.contains { $0.kind == .tmpfs && $0.readOnly }
    }
    if users.isEmpty { return nil }
    let nodes = try await client.clusterNodes(options.callOptions)
    for service in users where try await staysWithOriginals(service, among: nodes) {
      users.removeAll { $0.id == service.id }
    }
    guard !users.isEmpty, let declared = readFiles() else { return nil }
    let local = nodes.first(where: \.runsTasksOnThisMachine)
    let paths = LocalPaths(declared, home: local.map { LocalPaths.Home(node: $0.id, isOnlyWorker: false) })
    var specs: [ServiceSpec] = []
    for service in users {
      var spec = service.spec
      Terminal.warnings(paths.refreshCopies(in: &spec, from: declared))
      if spec != service.spec { specs.append(spec) }
    }
    let unsent = specs.flatMap(\.task.container.configs).filter { !$0.isPinned }.map(\.name)
    if specs.isEmpty { return nil }
    var request = try await request(for: specs, configs: Set(unsent), of: paths.set)
    // With their versions, these specs cannot undo a deploy that lands meanwhile.
    for (index, spec) in specs.enumerated() {
      request.intent.services[index].version = users.first { $0.spec.name == spec.name }?.meta.version ?? 0
    }
    return request
  }

  /// Returns the intent to store these specs as they are.
  static func intent(for specs: [ServiceSpec]) -> Warren_V1_DeployIntent {
    // A deploy of all of an intent's services ends the hold that a rollback has put on `stack follow`, and a restart
    // must not. So the intent has one more service, which is outside its scope and is never created.
    let unused = ServiceSpec(name: "outside-the-scope", task: TaskSpec(container: ContainerSpec(image: "none")))
    return .with {
      $0.scope.names = specs.map(\.name)
      $0.services = (specs + [unused]).map { spec in
        .with {
          $0.spec = spec.wire
          $0.statesPullPolicy = true
        }
      }
    }
  }

  private func request(
    for specs: [ServiceSpec], configs names: Set<String>, of set: DocumentSet
  ) async throws -> Warren_V1_ApplyServicesRequest {
    var request = Warren_V1_ApplyServicesRequest()
    request.stack = project.name
    request.intent = Self.intent(for: specs)
    // Mark all services inactive, so that the deploy does not orphan them, change their images or start them.
    request.inactiveServices = try await project.deployed(withOrphans: true, client).map(\.spec.name)
    request.secrets = set.secrets.filter { $0.kind == .config && names.contains($0.name) }.map { config in
      .with {
        $0.kind = .config
        $0.name = config.name
        $0.labels = config.labels
        $0.data = .init(config.data)
      }
    }
    return request
  }

  private func updated(_ kind: ObjectName.Kind, in plan: Warren_V1_ApplyServicesResponse) throws -> [String] {
    try [Finding](wire: plan.findings).filter { $0.kind == .updated && $0.object.kind == kind }.map(\.object.name)
  }

  /// Prints a note about edited files that a Compose restart would pick up, but that Warren sends only in a deploy.
  private func noteUnsentFiles(of services: [Warren_V1_Service]) async throws {
    let users = try services.filter { !$0.deleting }.map(ClusterService.init(wire:)).filter { service in
      let container = service.spec.task.container
      return !container.configs.isEmpty || container.mounts.contains(where: \.readOnly)
    }
    guard !users.isEmpty, let declared = try? files.declared() else { return }
    let advice = "a restart does not send it; run 'warren compose up -d'"
    for config in try await changedConfigs(of: users, in: declared) {
      Terminal.notes(["config \(config) has changed, and \(advice)"])
    }
    let written = declared.relativePaths.filter { !$0.mount.readOnly }.map(\.mount.source)
    for path in declared.relativePaths where path.hasContent {
      // Skip paths that a service writes to: their contents come from the service, not from the local files.
      guard !written.contains(where: { $0.overlaps(path: path.mount.source) }),
        let service = users.first(where: { $0.spec.name == path.serviceName }),
        let mount = service.spec.task.container.mount(at: path.mount.target), mount.kind != .tmpfs
      else { continue }
      let local = try await client.clusterNodes(options.callOptions).first(where: \.runsTasksOnThisMachine)
      let tasks = try await client.allTasks(service: service.id.rawValue, currentOnly: true, options.callOptions)
      guard let task = tasks.first(where: { !$0.nodeID.isEmpty && $0.nodeID != local?.id.rawValue }) else { continue }
      let subject = "\(path.origin.path) of \(path.serviceName)"
      Terminal.notes(["\(subject) is on node \(task.nodeID); if you have edited it here, \(advice)"])
    }
  }

  /// Returns the entries under `configs` that these services use, and that a deploy would change.
  private func changedConfigs(of services: [ClusterService], in declared: DocumentSet) async throws -> [String] {
    let references = services.flatMap(\.spec.task.container.configs)
    let used = Set(references.map(\.name))
    guard declared.secrets.contains(where: { $0.kind == .config && used.contains($0.name) }) else { return [] }
    let request = try await request(for: services.map(\.spec), configs: used, of: declared)
    // Ignore errors: a user who may restart a service may not be allowed to deploy it.
    guard let plan = try? await client.apply(request, isDryRun: true, options.callOptions) else { return [] }
    let names = try updated(.config, in: plan)
    return Set(references.filter { names.contains($0.name) }.map { "\($0.name) (\($0.target))" }).sorted()
  }

  /// Whether the service can run only on the node that has the original files. It then mounts those files directly, and
  /// sees edits without new containers.
  private func staysWithOriginals(_ service: ClusterService, among nodes: [ClusterNode]) async throws -> Bool {
    guard let home = service.spec.task.container.options.livePaths.first?.nodeID else { return false }
    if nodes.filter(\.isWorker).map(\.id) == [home] { return true }
    if service.spec.task.placement.constraints.contains("node.id==\(home)") { return true }
    let tasks = try await client.allTasks(service: service.id.rawValue, currentOnly: true, options.callOptions)
    return !tasks.isEmpty && tasks.allSatisfy { $0.isPinned && $0.nodeID == home.rawValue }
  }

  /// Reads the project's files. Returns nil on an error, because a restart can proceed without them.
  private func readFiles() -> DocumentSet? {
    do { return try files.declared() } catch {
      Terminal.warn("changes of read-only paths are not sent: \(WarrenError.message(of: error))")
      return nil
    }
  }
}
