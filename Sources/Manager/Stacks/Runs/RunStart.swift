package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
import Orchestration
import WarrenAPI
package import WarrenProto

/// A run that is started by hand: `service run` and `compose run`. Pure.
package struct RunStart: Sendable {
  /// The most runs that one service may have at a time.
  private static let mostRuns = 64

  private let request: Warren_V1_StartRunRequest
  private let overrides: ContainerSpec
  private var ports: [PublishedPort] = []
  /// The deploy that was sent with the request, reduced to the one service being run.
  package private(set) var declared: Deploy?

  package init(
    _ request: Warren_V1_StartRunRequest, isByAdministrator: Bool = false, newID: () -> ServiceID
  ) throws(WarrenError) {
    self.request = request
    overrides = try ContainerSpec(wire: request.overrides)
    for port in request.ports { ports.append(try PublishedPort(wire: port)) }
    guard request.hasDeclared else { return }
    var deploy = try Deploy(request.declared, newID: newID)
    deploy.isByAdministrator = isByAdministrator
    deploy.services.removeAll { $0.spec.name.lowercased() != request.service.lowercased() }
    guard let spec = deploy.services.first?.spec else {
      throw .invalid("nothing was run", "service \(request.service.quoted) is not declared", "name one that is")
    }
    let used = Set(spec.task.container.secretReferences.map { ObjectName($0.use.kind, $0.reference.name).lowercased })
    deploy.resources.secrets.removeAll { !used.contains(ObjectName($0.secret.kind, $0.secret.name).lowercased) }
    declared = deploy
  }

  /// Stores the run as a pending task.
  /// - Parameter find: looks up a service by its id or name.
  /// - Returns: warnings about the run's data.
  package func apply(
    as id: TaskID, to transaction: inout StoreTransaction, _ context: Deploy.Context,
    find: (String) throws -> ClusterService
  ) throws -> [Finding] {
    let template =
      try declared?.decided(in: transaction.view).prepareRun(in: &transaction, context)
      ?? Deploy.RunTemplate(service: try find(request.service))
    let service = template.service
    let view = transaction.view
    let stored = view.service(service.id) ?? service
    try stored.requireChangeable()

    var run = TaskRun()
    run.isJob = stored.spec.schedule != nil && overrides.args.isEmpty && overrides.entrypoint == nil
    run.isAttached = request.attach
    run.isRemovedAfterwards = request.remove && !run.isJob
    run.isOnlyContainer = stored.spec.holdsOnlyRun
    run.preferredNode = preferredNode(for: service, in: view)
    try Self.requireRoom(for: run, of: stored, in: view)
    try Self.requireCurrentHome(of: stored, in: view)

    var task = ClusterTask(id: id, run, of: service, at: context.now)
    // Use revision 0 for a template that is not deployed, since a later deploy may reuse its revision number.
    if service.revision != stored.revision || stored.waitsToStart { task.revision = 0 }
    if service.spec.mode == .global { task.nodeID = try run.preferredNode ?? Self.firstNode(for: service, in: view) }
    override(&task.spec.container)
    task.spec.ports = ports
    // The run may not get the client's node, which is the one that its user has chosen.
    if stored.spec.stack.flatMap(view.stack)?.isProject == true {
      let nodes = PortAudience.deployingNode(NodeID(request.localNodeID), in: view).map { [$0] } ?? []
      for index in task.spec.ports.indices where task.spec.ports[index].isOnEveryAddress {
        task.spec.ports[index].publicNodes = nodes
        task.spec.ports[index].isPublic = service.spec.task.ports.first?.isPublic
      }
    }
    task.spec = try PortAssignment.assigningPorts(of: task.spec, in: view)
    if request.servicePorts { task.spec.ports += service.spec.task.ports }
    if let address = hostAddress(for: service.spec, in: view) { task.spec.bindPorts(to: address) }
    for index in task.spec.ports.indices { task.spec.ports[index].isMesh = false }
    let spec = ServiceSpec(name: stored.spec.name, task: task.spec)
    try spec.validate()
    try spec.refuseOwnContainerLabels(besides: service.spec.task.container.labels)
    try PortLoans.requireAvailable(task.spec.ports, toRunOf: stored, in: view)
    try transaction.put(task)
    // Retry the transaction if the service changes meanwhile, for example if it is deleted or starts a scheduled run.
    if stored.meta.version != 0 { try transaction.check(stored) }
    return template.findings
  }

  /// The address to which the service's gateway network binds published ports; see `DeclaredResources.hostAddress`.
  private func hostAddress(for spec: ServiceSpec, in view: StoreView) -> String? {
    var service = declared?.services.first ?? Deploy.Service(spec: spec, version: 0, newID: "")
    if service.gatewayOrder.isEmpty { service.gatewayOrder = spec.task.networks.map(\.name).sorted() }
    return DeclaredResources().hostAddress(for: service, in: view)
  }

  private func override(_ container: inout ContainerSpec) {
    if overrides.entrypoint != nil || !overrides.args.isEmpty { container.args = overrides.args }
    container.entrypoint = overrides.entrypoint ?? container.entrypoint
    let keys = Set(overrides.env.map(\.keyAndValue.key))
    container.env = container.env.filter { !keys.contains($0.keyAndValue.key) } + overrides.env
    container.secretEnv.removeAll { keys.contains($0.target) }
    container.options.unsetEnv.removeAll(where: keys.contains)
    if !overrides.user.isEmpty { container.user = overrides.user }
    if !overrides.workingDirectory.isEmpty { container.workingDirectory = overrides.workingDirectory }
    container.labels.merge(overrides.labels) { $1 }
    container.mounts = container.mounts.filter { overrides.mount(at: $0.target) == nil } + overrides.mounts
    container.configs.removeAll { config in overrides.mounts.contains { config.target.isWithin($0.target) } }
    container.options.livePaths.removeAll { path in overrides.mounts.contains { path.target.isWithin($0.target) } }
    container.options.hasTTY = request.tty
    if overrides.options.keepsStdinOpen { container.options.keepsStdinOpen = true }
    if request.attach { container.options.keepsStdinOpen = false }
  }

  /// The preferred node for the run. If the run mounts host paths or publishes ports, that is the client's node.
  /// Otherwise it is the node of the service's first task, which already has the image.
  private func preferredNode(for service: ClusterService, in view: StoreView) -> NodeID? {
    let tasks = view.wantedTasks(of: service)
    let running = tasks.sorted { ($0.slot, $0.nodeID ?? "") < ($1.slot, $1.nodeID ?? "") }.compactMap(\.nodeID)
    let local = [NodeID(request.localNodeID)]
    let isLocal = request.servicePorts || !ports.isEmpty || overrides.mounts.contains { $0.kind == .bind }
    return (isLocal || service.spec.mode == .global ? local + running : running + local).first {
      Self.fits($0, service, in: view)
    }
  }

  /// Leaves the room to the scheduler, since a run has its own ports.
  private static func fits(_ id: NodeID, _ service: ClusterService, in view: StoreView) -> Bool {
    let fit = Fit([ClusterTask(nextOf: service, slot: service.dataSlots.lowerBound)])
    return view.node(id).map { fit.obstacle(on: $0, waiving: [.room]) == nil } ?? false
  }

  private static func firstNode(for service: ClusterService, in view: StoreView) throws -> NodeID {
    if let id = view.nodes.map(\.id).filter({ fits($0, service, in: view) }).min() { return id }
    throw WarrenError(.failedPrecondition, "nothing was run; \(service.spec.name) fits no node; see: warren node list")
  }

  /// A run beside data on an outdated node would wait until that node is upgraded.
  private static func requireCurrentHome(of service: ClusterService, in view: StoreView) throws {
    guard let task = view.wantedTasks(of: service).min(by: { $0.slot < $1.slot }),
      let reason = task.nodeID.flatMap(view.node)?.outdatedReason,
      view.ties(of: task).holding(against: .loss).contains(where: { $0.data?.isAnonymous == false && !$0.isSharedData })
    else { return }
    throw WarrenError(.failedPrecondition, "nothing was run; \(reason)")
  }

  private static func requireRoom(for run: TaskRun, of service: ClusterService, in view: StoreView) throws {
    let active = view.runs(ofService: service.id).filter { !$0.status.state.isTerminal }
    if run.isJob, let other = active.first(where: { !$0.isOneOff }) {
      throw WarrenError(
        .alreadyExists,
        "job \(service.spec.name) has a run that has not ended; its runs do not overlap; "
          + "wait for it, or end it with 'warren task stop \(other.id)'")
    }
    if active.count < mostRuns { return }
    throw WarrenError(
      .resourceExhausted,
      "nothing was run; \(service.spec.name) has \(mostRuns) runs already; end some with 'warren task stop'")
  }
}
