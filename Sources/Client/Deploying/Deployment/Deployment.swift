package import ClientKit
package import ClusterModel
import CommandKit
import Manifests
package import WarrenAPI
package import WarrenProto

/// Sends a `DeployRequest` as one write. If local paths become copies, a dry run first finds the volumes for their
/// files, and the files are sent before the write.
package struct Deployment {
  private let client: WarrenClient
  private let options: ClientSettings
  package let nodes: [ClusterNode]

  package init(_ client: WarrenClient, _ options: ClientSettings) async throws {
    self.client = client
    self.options = options
    nodes = try await client.clusterNodes(options.callOptions)
  }

  /// Makes a dry run of the request, and returns the leader's notes and warnings without printing them.
  /// - Throws: if the leader would refuse the request. A missing `external` object is returned as a finding instead.
  package func findings(about request: DeployRequest) async throws -> [Finding] {
    let paths = try await readPaths(of: request.documents)
    var wire = try request.wire(paths.set, paths: paths.mounted, localNode: nodes.localNode)
    wire.intent.guardDocker = true
    return try await findings(about: wire)
  }

  /// Makes a dry run of services that mount no local files, and returns the leader's notes and warnings.
  package func findings(about specs: [ServiceSpec]) async throws -> [Finding] {
    var request = Warren_V1_ApplyServicesRequest()
    request.intent.services = specs.map { spec in .with { $0.spec = spec.wire } }
    return try await findings(about: request)
  }

  private func findings(about request: Warren_V1_ApplyServicesRequest) async throws -> [Finding] {
    try [Finding](wire: await client.apply(request, isDryRun: true, options.callOptions).findings)
  }

  /// Deploys the request, with the same effect and output as `plan` followed by `commit`. The dry run is skipped unless
  /// it is needed.
  package func deploy(_ request: DeployRequest) async throws -> Warren_V1_ApplyServicesResponse {
    let paths = try await readAndNotePaths(of: request.documents)
    if request.rehearses {
      let plan = try await submit(request, paths, isDryRun: true)
      let copies = Set(plan.preview.resolvedPaths.filter(\.volume.path.isEmpty).map(\.volume.origin.path)).sorted()
      Terminal.notes(copies.map { "local changes in \($0) are sent only after the rehearsal, and are not rolled back" })
      let (response, update) = try await commit(plan, after: rehearse(plan))
      try update.requireSuccess()
      return response
    }
    guard paths.mounted.isEmpty || paths.mayAllBeDirectories else {
      return try await commit(submit(request, paths, isDryRun: true))
    }
    let plan = try await submit(request, paths, isDryRun: false)
    return plan.preview.needsFiles ? try await commit(plan) : try finish(plan, with: plan.preview)
  }

  package func plan(_ request: DeployRequest) async throws -> ApplyPlan {
    try await submit(request, readAndNotePaths(of: request.documents), isDryRun: true)
  }

  /// Makes a dry run without printing anything, for a caller that plans again before it commits.
  package func preview(_ request: DeployRequest) async throws -> ApplyPlan {
    let paths = try await readPaths(of: request.documents)
    let wire = try await wire(request, paths)
    return try ApplyPlan(
      wire, paths: paths.mounted, preview: await client.apply(wire, isDryRun: true, options.callOptions))
  }

  private func readAndNotePaths(of documents: DocumentSet) async throws -> LocalPaths {
    let paths = try await readPaths(of: documents)
    DeployRequest.print(paths.set.notes.dropFirst(documents.notes.count), as: "note: ")
    DeployRequest.print(paths.set.warnings.dropFirst(documents.warnings.count), as: "warning: ")
    return paths
  }

  private func wire(_ request: DeployRequest, _ paths: LocalPaths) async throws -> Warren_V1_ApplyServicesRequest {
    let ownPaths = paths.set.stack == nil || nodes.localNode == nil ? [] : paths.mounted.filter(\.hasContent)
    let untracked = await GitCommit.untracked(among: ownPaths.map(\.mount.source), in: paths.set.sourceFiles.directory)
    var wire = try request.wire(paths.set, paths: paths.mounted, untracked: untracked, localNode: nodes.localNode)
    if paths.set.stack != nil, wire.intent.commit.isEmpty {
      wire.intent.commit = await GitCommit.of(directory: paths.set.sourceFiles.directory)
    }
    if paths.set.stack != nil, let node = nodes.localNode, var source = request.documents.source(on: node) {
      source.ignoresUnsupported = request.ignoresUnsupported
      source.commit = String(wire.intent.commit.prefix(StackSource.commitLength))
      wire.intent.source = source.wire
    }
    // A deployer's request with this field is refused, so set it only where it matters.
    let isGuarded = nodes.contains { $0.faults?.unfinishedTakeovers.contains(wire.stack) == true }
    if request.ignoresDocker, isGuarded { wire.intent.ignoreDocker = true }
    wire.intent.guardDocker = !request.ignoresDocker
    return wire
  }

  /// Sends the request to the leader. If the leader accepts it, prints warnings about the services that it declares.
  private func submit(_ request: DeployRequest, _ paths: LocalPaths, isDryRun: Bool) async throws -> ApplyPlan {
    let wire = try await wire(request, paths)
    var first = wire
    first.unlessFilesNeeded = !isDryRun && !paths.mounted.isEmpty
    let plan = try ApplyPlan(
      wire, paths: paths.mounted, preview: await client.apply(first, isDryRun: isDryRun, options.callOptions))
    for spec in paths.set.services.map(\.spec)
    where !wire.intent.hasScope || wire.intent.scope.names.contains(spec.name) {
      Terminal.warnings(spec.warnings(among: nodes))
    }
    let isLikeSwarm =
      !wire.stack.isEmpty && plan.preview.services.contains { !$0.spec.task.container.options.keepFiles }
    if request.comparesWithSwarm, isLikeSwarm, plan.preview.effects.allSatisfy({ $0 == .created }) {
      Terminal.notes(paths.set.differencesFromSwarm)
    }
    let orphans = plan.findings.filter { $0.kind == .orphaned }.map(\.object.name).joined(separator: ", ")
    if request.reportsOrphans, !wire.stack.isEmpty, !orphans.isEmpty {
      let flag = request.intent.hasScope ? "--remove-orphans" : "--prune"
      Terminal.note("warning: the file no longer has \(orphans); \(flag) deletes what it does not have")
    }
    return plan
  }

  /// Reads the project's relative mount paths. Small read-only ones become configs, unless the cluster has their data.
  private func readPaths(of documents: DocumentSet) async throws -> LocalPaths {
    var set = documents
    let local = nodes.first(where: \.runsTasksOnThisMachine)
    if local == nil { set.noteAbsolutePathsOfProject() }
    var records = LocalPaths.Records()
    if !set.relativePaths.isEmpty {
      // Only a path that leaves the project's directory can overlap the data of another project.
      let project = set.relativePaths.allSatisfy { $0.isInside(project: set.stack) } ? set.stack : nil
      let volumes = try await client.allVolumes(paths: true, project: project, options.callOptions).volumes
      records.origins = volumes.filter(\.hasOrigin).map { ClusterVolume.Origin(wire: $0.origin) }
      records.relative = try volumes.filter(\.hasOrigin).map(ClusterVolume.init(wire:))
      // Volumes from 0.2.0 or `volume import` do not record their source path, so they can be matched only by name.
      records.names = Set(volumes.map(\.name) + records.origins.map(\.name))
      for spec in try await client.allServices(stack: set.stack, options.callOptions).map(\.spec) {
        records.configTargets[spec.name.lowercased()] = spec.task.container.configs.map(\.target)
      }
    }
    let home = local.map { LocalPaths.Home(node: $0.id, isOnlyWorker: nodes.count { $0.isWorker } == 1) }
    return LocalPaths(set, records: records, home: home)
  }

  package func show(_ plan: ApplyPlan, isText: Bool, showingValues: Bool) async throws {
    let data = plan.findings.filter(\.isAboutData)
    if isText {
      for result in plan.preview.results {
        var old: ClusterService?
        var tasks: [ClusterTask] = []
        if result.effect != .created, !result.isUnchanged {
          old = try ClusterService(wire: await client.service(result.service.id, options.callOptions))
          tasks = try await client.allTasks(service: result.service.id, currentOnly: true, options.callOptions)
            .map(ClusterTask.init(wire:))
        }
        Terminal.write(SafeText.lines(try result.planText(old: old, tasks: tasks, showingValues: showingValues)))
      }
      let pruned = plan.findings.filter { $0.kind == .pruned }.map(\.text)
      let dataLines = plan.dataLines + data.filter { $0.severity != .warning }.map(\.text)
      for line in plan.preview.changes + pruned + dataLines + plan.socketLines {
        Terminal.safeLine(line)
      }
    }
    Terminal.warnings(plan.serviceWarnings)
    for finding in plan.findings where finding.isAboutAccess { finding.printNote() }
    for finding in data where finding.severity == .warning { finding.printNote() }
    try await LocalFileSender(client: client, options: options).preview(plan, isText: isText)
  }

  /// Sends this machine's files, and then commits the deploy.
  package func commit(_ plan: ApplyPlan) async throws -> Warren_V1_ApplyServicesResponse {
    try await LocalFileSender(client: client, options: options).send(plan)
    return try finish(plan, with: await client.apply(plan.commit, isDryRun: false, options.callOptions))
  }

  /// Tries the deploy on a temporary copy of the stack, and copies the stack's data for a rollback.
  /// - Parameter changes: the mounted files that the caller changes afterwards.
  package func rehearse(_ plan: ApplyPlan, with changes: [MountChange] = []) async throws -> OperationID {
    let updates = UpdateWait(client, options)
    let request = Warren_V1_StartUpdateRequest.with {
      $0.deploy = plan.request
      $0.mountChanges = changes.map(\.wire)
    }
    let rehearsal = try await updates.wait(for: client.startUpdate(request, options.callOptions))
    do throws(WarrenError) { try rehearsal.requireSuccess() } catch {
      guard let update = rehearsal.update, update.fault.isEmpty else { throw error }
      // The leader gives up on a node that stays away with `unavailable`.
      let isOutage = update.hadOutage || [.unavailable, .conflict].contains(rehearsal.failure?.code)
      throw WarrenError(error.code, error.message, reason: isOutage ? .outage : .notRehearsed)
    }
    if rehearsal.findings.isEmpty { Terminal.notes(["no container is replaced, so there is nothing to rehearse"]) }
    return rehearsal.id
  }

  /// Commits a deploy that has passed its rehearsal, and waits for its outcome. If it fails after the commit, the
  /// managers roll it back even if this client has exited.
  /// - Returns: also the finished operation that has watched the deploy. It may have failed.
  package func commit(
    _ plan: ApplyPlan, after rehearsal: OperationID
  ) async throws -> (response: Warren_V1_ApplyServicesResponse, update: ClusterOperation) {
    let updates = UpdateWait(client, options)
    try await LocalFileSender(client: client, options: options).send(plan)
    var request = plan.commit
    request.rehearsalID = rehearsal.rawValue
    let committed = try await client.apply(request, isDryRun: false, options.callOptions)
    let response = try finish(plan, with: committed)
    return (response, try await updates.wait(for: client.operation(committed.updateID, options.callOptions)))
  }

  /// Prints the leader's notes and warnings, and returns the dry run's response merged with the commit's results.
  private func finish(
    _ plan: ApplyPlan, with committed: Warren_V1_ApplyServicesResponse
  ) throws -> Warren_V1_ApplyServicesResponse {
    var response = plan.preview
    response.services = committed.services
    response.operationID = committed.operationID
    response.previousDeploy = committed.previousDeploy
    if !committed.effects.isEmpty { response.effects = committed.effects }
    let data = try [Finding](wire: committed.findings).filter(\.isAboutData)
    let findings = data.isEmpty ? plan.findings : plan.findings.filter { !$0.isAboutData } + data
    response.findings = findings.map(\.wire)
    findings.printAboutData()
    Terminal.warnings(plan.serviceWarnings)
    return response
  }
}
