package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
import OCI
import WarrenAPI
import WarrenProto

/// The limits of a deployer's context (docs/design/security.md).
///
/// `admit` refuses a request before its handler can reveal anything. `review` judges what each transaction has done,
/// so no way of changing a service gets around it.
package struct Deployer: Sendable {
  /// Enough that a prefix cannot come to mean another task between the check and the handler.
  private static let shortestTaskPrefix = 8

  let name: String
  let stacks: Set<String>

  package init(_ context: IssuedContext) {
    name = context.name
    stacks = Set(context.stacks)
  }

  /// - Parameter entersContainers: whether the call runs a command in its targets, or reads or writes their files.
  /// - Returns: the request as the handler gets it.
  package func admit<Request: Sendable>(
    _ request: Request, entersContainers: Bool, in view: StoreView
  ) throws -> Request {
    for target in CallSubject(of: request).targets {
      if case .task(let id) = target, id.count < Self.shortestTaskPrefix {
        throw WarrenError(.invalidArgument, "task \(id.quoted) is too short for a deployer; give the whole id")
      }
      let object = try target.object(in: view)
      guard let stack = object.stack, stacks.contains(stack) else { throw foreign(object.text) }
      if view.stack(stack) == nil { throw refusal("create stack \(stack)") }
      if entersContainers { try requireConfined(target, in: view) }
    }
    let ownership = StackOwnership(stacks: stacks, view: view)
    switch request {
    case let deploy as Warren_V1_ApplyServicesRequest: return try admit(deploy, ownership) as? Request ?? request
    case var run as Warren_V1_StartRunRequest:
      if run.hasDeclared { run.declared = try admit(run.declared, ownership) }
      run.localNodeID = ""
      return run as? Request ?? request
    case var update as Warren_V1_UpdateServiceRequest:
      if update.hasSpec { try requireKnownPaths(in: update.spec, of: try view.findService(update.id), ownership) }
      update.localNodeID = ""
      return update as? Request ?? request
    case let control as Warren_V1_ControlServicesRequest:
      for spec in try control.services.map({ try view.findService($0).spec }) {
        try requireConfined(spec.task, of: spec.name, to: "change", in: view)
      }
      return request
    case let pull as Warren_V1_PullImageRequest where !ownership.mayRun(pull.reference):
      throw refusal("pull image \(pull.reference.quoted)")
    case let sync as Warren_V1_SyncFilesRequest where !ownership.owns(volume: try view.findVolume(sync.volume).name):
      throw refusal("write to volume \(sync.volume)")
    case let load as Warren_V1_ImportVolumeRequest where !ownership.owns(volume: try view.findVolume(load.name).name):
      throw refusal("write to volume \(load.name)")
    default: return request
    }
  }

  /// A deployer deploys as from a laptop: no relative path becomes a path of a node.
  private func admit(
    _ request: Warren_V1_ApplyServicesRequest, _ ownership: StackOwnership
  ) throws -> Warren_V1_ApplyServicesRequest {
    let view = ownership.view
    if request.stack.isEmpty { throw refusal("deploy outside a stack") }
    // The outcome would tell whether a guessed value is the secret's.
    for declared in request.secrets {
      let kind = try ClusterSecret.Kind(wire: declared.kind)
      guard let secret = view.secret(kind, named: declared.name), !ownership.owns(secret.labels) else { continue }
      throw foreign("\(kind.noun) \(secret.name)")
    }
    for change in request.changes + request.intent.services {
      var spec = change.spec
      spec.task.container.mounts.removeAll { mount in change.relativeMounts.contains { $0.target == mount.target } }
      try requireKnownPaths(in: spec, of: view.service(named: spec.name), ownership)
    }
    var request = request
    request.localNodeID = ""
    for (index, change) in request.intent.services.enumerated()
    where !change.spec.task.container.options.livePaths.isEmpty {
      request.intent.services[index].spec.task.container.options.livePaths = []
    }
    return request
  }

  /// The handler asks the nodes about each path, and its errors say what they found.
  private func requireKnownPaths(
    in wire: Warren_V1_ServiceSpec, of old: ClusterService?, _ ownership: StackOwnership
  ) throws {
    let known = old?.spec.task.container.mounts.map(\.source) ?? []
    let added = wire.task.container.mounts.first { $0.kind == .bind && !known.contains($0.source) }
    if let old, !ownership.owns(old.spec.labels) { throw foreign("service \(old.spec.name)") }
    if let added {
      throw refusal("change '\("volumes: \(added.source)".clipped(toBytes: 200))' of service \(wire.name)")
    }
  }

  private func requireConfined(_ target: CallSubject.Target, in view: StoreView) throws {
    var tasks: [ClusterTask] = []
    if case .task(let id) = target { tasks = [try view.findTask(id)] }
    if case .service(let name) = target { tasks = view.tasks(ofService: try view.findService(name).id) }
    for task in tasks where tasks.count == 1 || !task.status.state.isTerminal {
      try requireConfined(task.spec, of: task.serviceName, to: "enter", in: view)
    }
  }

  private func requireConfined(_ task: TaskSpec, of service: String, to verb: String, in view: StoreView) throws {
    if task.container.options.readsDockerLogs {
      throw refusal("\(verb) service \(service), because 'x-warren.docker_logs' shows it the logs of other stacks")
    }
    guard let key = RootSetting.find(in: task, view) else { return }
    throw refusal("\(verb) service \(service), because '\(key)' makes it root on its node")
  }

  package func requireLoadable(_ records: [ImageRecord], in view: StoreView) throws {
    let ownership = StackOwnership(stacks: stacks, view: view)
    for name in records.map(\.id.rawValue) where (try? ownership.mayLoad(ImageReference(name))) != true {
      throw refusal("load image \(name), which is not a build of a service that it may change")
    }
  }

  package func review(_ transaction: StoreTransaction) throws {
    let changes = transaction.changes
    let before = StackOwnership(stacks: stacks, view: transaction.base)
    // What the transaction has created counts, but none of its changes to services.
    var view = transaction.view
    for case .service(let old, let new) in changes {
      if let old { view.set(old) } else if let new { view.remove(new) }
    }
    let limits = ServiceLimits(ownership: StackOwnership(stacks: stacks, view: view))
    for change in changes {
      switch change {
      case .service(let old, let new): try review(old, new, limits)
      case .task(let old, let new): try review(old, new, in: transaction, limits)
      case .volume(let old, let new): try review(old, new, before)
      case .secret(var old, let new):
        old?.bindings = new?.bindings ?? 0
        if old != new {
          try requireOwn(old?.labels, new?.labels, (new ?? old).map { ObjectName($0.kind, $0.name) }, before)
        }
      case .network(var old, let new):
        old?.bindings = new?.bindings ?? 0
        if old != new {
          try requireOwn(old?.labels, new?.labels, (new ?? old).map { ObjectName(.network, $0.name) }, before)
        }
      case .stack(let old, let new):
        if let name = (new ?? old)?.name, !stacks.contains(name) { throw foreign("stack \(name)") }
      // These follow from the changes above, and no request names their content.
      case .cluster, .node, .secretValue, .stackDeploy, .operation, .request, .image, .standbyGroup: break
      default: throw refusal("change a \(change.kind)")
      }
    }
  }

  private func review(_ old: ClusterService?, _ new: ClusterService?, _ limits: ServiceLimits) throws {
    guard let name = (new ?? old)?.spec.name else { return }
    try requireOwn(old?.spec.labels, new?.spec.labels, ObjectName(.service, name), limits.ownership)
    // Every deploy does the bookkeeping of the services that it leaves unchanged.
    let isSame = old?.spec == new?.spec && old?.revision == new?.revision && old?.pulledDigest == new?.pulledDigest
    let isInSameState = old?.deleting == new?.deleting && old?.control.isStopped == new?.control.isStopped
    if isSame, isInSameState, old?.rollout == new?.rollout { return }
    if let old { try requireConfined(old.spec.task, of: name, to: "change", in: limits.ownership.view) }
    if let old, new?.deleting != false, let key = limits.obstacleToRemoval(of: old.spec) {
      throw refusal("remove service \(name), which has '\(key.clipped(toBytes: 200))'")
    }
    guard let new, let key = limits.violation(from: old?.spec, to: new.spec) else { return }
    throw refusal("change '\(key.clipped(toBytes: 200))' of service \(name)")
  }

  private func review(
    _ old: ClusterTask?, _ new: ClusterTask?, in transaction: StoreTransaction, _ limits: ServiceLimits
  ) throws {
    guard let task = new ?? old else { return }
    guard let service = transaction.view.service(task.serviceID), limits.ownership.owns(service.spec.labels) else {
      throw foreign("service \(task.serviceName)")
    }
    guard old == nil else { return }
    try requireConfined(service.spec.task, of: task.serviceName, to: "enter", in: limits.ownership.view)
    var run = service.spec
    run.task = task.spec
    // A run leaves out its service's ports, which is no removal.
    run.task.ports += service.spec.task.ports
    guard let key = limits.violation(from: service.spec, to: run) else { return }
    throw refusal("change '\(key.clipped(toBytes: 200))' for a run of service \(task.serviceName)")
  }

  /// A record that a mount leads to may change: whether the service may have that mount is judged with the service.
  private func review(_ old: ClusterVolume?, _ new: ClusterVolume?, _ ownership: StackOwnership) throws {
    guard let volume = new ?? old else { return }
    if (old?.options.values ?? [:]) != (new?.options.values ?? [:]) {
      throw refusal("change 'driver_opts' of volume \(volume.name)")
    }
    let isDeleted = new == nil ? volume.hasData && !volume.isPath : new?.disposal == .delete && old?.disposal != .delete
    if isDeleted { throw refusal("delete the data of volume \(volume.name) for good") }
    guard let new else { return }
    let isRelabelled = old?.labels[ServiceSpec.stackLabel] != new.labels[ServiceSpec.stackLabel]
    let isNamed = old == nil && !new.isPath && new.owner == nil
    if isRelabelled || isNamed { try requireOwn(old?.labels, new.labels, ObjectName(.volume, new.name), ownership) }
    if let origin = new.origin, origin != old?.origin, !stacks.contains(origin.project) {
      throw foreign("the path \(origin.path.quoted) of project \(origin.project.quoted)")
    }
  }

  /// - Parameters:
  ///   - old: the object's labels; nil if it is new.
  ///   - new: nil if it is removed.
  private func requireOwn(
    _ old: [String: String]?, _ new: [String: String]?, _ object: ObjectName?, _ ownership: StackOwnership
  ) throws {
    guard let object else { return }
    guard [old, new].compactMap(\.self).allSatisfy(ownership.owns) else { throw foreign("\(object)") }
    if old == nil, !ownership.mayCreate(object.name) {
      throw refusal("create \(object), whose 'name' does not begin with that of its stack")
    }
  }

  private func foreign(_ object: String) -> WarrenError {
    WarrenError(
      .permissionDenied,
      "\(object.clipped(toBytes: 200)) is outside the stacks of deployer \(name) (\(stacks.sorted().abridgedList)); "
        + "nothing was changed; ask an administrator")
  }

  private func refusal(_ action: String) -> WarrenError {
    WarrenError(.permissionDenied, "deployer \(name) may not \(action); nothing was changed; ask an administrator")
  }
}
