package import ClusterModel
package import ClusterStore
package import DataRules
import ManagerCore
import OCI
import WarrenAPI
import WarrenProto

/// Enforces the limits of a deployer, a client that may change only its own stacks (docs/design/security.md).
///
/// `admit` checks a request before its handler can reveal anything. `review` checks every transaction, so no service
/// change can bypass it: the deployer's stacks must gain no access, and other stacks' access must not change.
package struct Deployer: Sendable {
  /// The minimum length of a task id prefix. A shorter prefix could match one task in `admit`, and a different task in
  /// the handler.
  private static let shortestTaskPrefix = 8

  let name: String
  let serial: String
  package let stacks: Set<String>

  package init(_ context: IssuedContext) {
    name = context.name
    serial = context.id.rawValue
    stacks = Set(context.stacks)
  }

  /// - Parameter entersContainers: whether the call runs a command in the target containers, or reads or writes their
  ///   files.
  /// - Returns: the request to pass to the handler.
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
    case var update as Warren_V1_StartUpdateRequest where update.hasDeploy:
      update.deploy = try admit(update.deploy, ownership)
      return update as? Request ?? request
    case let update as Warren_V1_StartUpdateRequest:
      // Check the services now: the leader deploys the update later, outside this call, so `review` never sees that
      // deploy.
      for spec in try view.findServices(update.services, ofStack: update.stack).map(\.spec) {
        try requireConfined(spec.task, of: spec.name, to: "change", in: view)
      }
      return request
    case var update as Warren_V1_UpdateServiceRequest:
      if update.hasSpec { try requireKnownPaths(in: [update.spec], ownership) }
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

  /// Checks a deploy, and rewrites it as if the client were remote, so that its relative paths never refer to a node.
  private func admit(
    _ request: Warren_V1_ApplyServicesRequest, _ ownership: StackOwnership
  ) throws -> Warren_V1_ApplyServicesRequest {
    let view = ownership.view
    if request.stack.isEmpty { throw refusal("deploy outside a stack") }
    // Refuse another stack's secret up front. Otherwise the response would reveal whether a guessed value is right.
    for declared in request.secrets {
      let kind = try ClusterSecret.Kind(wire: declared.kind)
      guard let secret = view.secret(kind, named: declared.name), !ownership.owns(secret.labels) else { continue }
      throw foreign("\(kind.noun) \(secret.name)")
    }
    let specs = (request.changes + request.intent.services).map { change in
      var spec = change.spec
      spec.task.container.mounts.removeAll { mount in change.relativeMounts.contains { $0.target == mount.target } }
      return spec
    }
    try requireKnownPaths(in: specs, ownership)
    var request = request
    request.localNodeID = ""
    for (index, change) in request.intent.services.enumerated()
    where !change.spec.task.container.options.livePaths.isEmpty {
      request.intent.services[index].spec.task.container.options.livePaths = []
    }
    return request
  }

  /// Refuses a node path that the deployer's stacks do not already mount. This must precede the handler, whose
  /// placement errors would reveal details of the data at that path.
  private func requireKnownPaths(in specs: [Warren_V1_ServiceSpec], _ ownership: StackOwnership) throws {
    let view = ownership.view
    let change = ReachChange(from: view, to: view, ownership)
    var gains: [Grant] = []
    for wire in specs {
      var spec = try ServiceSpec(wire: wire)
      try spec.validate()
      let old = view.service(named: spec.name)
      if let old, !ownership.owns(old.spec.labels) { throw foreign("service \(old.spec.name)") }
      // Ignore assigned ports, mounts of local originals (`livePaths`), and node-specific grants. The handler decides
      // these, and `review` checks the result.
      spec.task.ports.removeAll { $0.hostPort == 0 }
      spec.task.container.options.livePaths = []
      gains += change.gains(of: ClusterService(id: old?.id ?? "", spec: spec)).filter { $0.place == .unspecified }
    }
    guard gains.contains(where: { if case .path = $0.resource { true } else { false } }) else { return }
    var refused = RefusedKeys()
    refused.add(gains)
    if let action = refused.action { throw refusal(action) }
  }

  private func requireConfined(_ target: CallSubject.Target, in view: StoreView) throws {
    var tasks: [ClusterTask] = []
    if case .task(let id) = target { tasks = [try view.findTask(id)] }
    if case .service(let name) = target { tasks = view.tasks(ofService: try view.findService(name).id) }
    for task in tasks where tasks.count == 1 || !task.status.state.isTerminal {
      try requireConfined(task.spec, of: task.serviceName, to: "enter", in: view)
    }
  }

  func requireConfined(_ task: TaskSpec, of service: String, to verb: String, in view: StoreView) throws {
    guard let obstacle = StackOwnership(stacks: stacks, view: view).obstacle(toEntering: task) else { return }
    throw refusal("\(verb) service \(service), because \(obstacle)")
  }

  /// Returns the paths that this deployer may ask the nodes about: those within its own stacks' paths.
  package func ownPaths(among paths: Set<String>, in view: StoreView) -> Set<String> {
    let own = StackOwnership(stacks: stacks, view: view).paths
    return paths.filter { own.contains(where: $0.normalisedPath.isWithin) }
  }

  /// Fails a deploy that would not upload some of the project's local files. A warning would go unread in a CI log.
  package func requireShipped(_ paths: [ResolvedPath]) throws {
    let unused = Set(paths.compactMap(\.unusedPath)).map { $0.isEmpty ? "a relative path" : $0 }
    if unused.isEmpty { return }
    // The error suggests no complete command, because each path needs its own decision, and a wrong decision hides the
    // application's data.
    throw WarrenError(
      .failedPrecondition,
      "the files in \(unused.abridgedList) would not be shipped, because the stack mounts that from a node; nothing "
        + "was changed; decide for each path: to keep what the node has, such as the application's data, delete the "
        + "path from the checkout before the deploy; to mount the checkout's files instead, deploy once with "
        + "--use-local PATH, which only an administrator can undo")
  }

  /// Warnings for `context export`: the services and paths that this deployer will not be able to deploy.
  package func obstacles(in view: StoreView) -> [String] {
    let ownership = StackOwnership(stacks: stacks, view: view)
    let services = view.services.filter { !$0.deleting && ownership.owns($0.spec.labels) }
    let change = ReachChange(from: view, to: view, ownership)
    let locked = services.compactMap { service -> String? in
      var refused = RefusedKeys()
      refused.add(change.gains(of: service))
      let foreignData = refused.action.map { _ in
        "it may run where another stack has data in one of its paths; give it a placement constraint"
      }
      return (ownership.obstacle(toEntering: service.spec.task) ?? foreignData).map {
        "\(name) will not be able to change service \(service.spec.name), because \($0)"
      }
    }
    let directories = view.volumes.filter(\.isPath).compactMap { record -> String? in
      guard let origin = record.origin, stacks.contains(origin.project) else { return nil }
      return "\(origin.path) of \(origin.project) is \(record.placeText), so a deploy by \(name) fails if its "
        + "checkout has files there"
    }
    return locked.sorted() + directories.sorted()
  }

  /// - Parameter absent: the blobs that the archive leaves for the node to supply. The node has those of other stacks
  ///   too, so knowing a digest must not be enough.
  package func requireLoadable(_ records: [ImageRecord], without absent: Set<String>, in view: StoreView) throws {
    let ownership = StackOwnership(stacks: stacks, view: view)
    for name in records.map(\.id.rawValue) where (try? ownership.mayLoad(ImageReference(name))) != true {
      throw refusal("load image \(name), which is not a build of a service that it may change")
    }
    guard let blob = absent.subtracting(ownLayers(in: view)).min() else { return }
    throw WarrenError(
      .invalidArgument,
      "the archive lacks \(blob), which is in no build of this deployer's stacks; nothing was loaded; "
        + "load an archive that has all of the image")
  }

  /// The digests of the layers that the builds of the deployer's stacks have.
  package func ownLayers(in view: StoreView) -> Set<String> {
    let ownership = StackOwnership(stacks: stacks, view: view)
    return Set(
      view.images.filter { (try? ownership.mayLoad(ImageReference($0.id.rawValue))) == true }.flatMap(\.layers))
  }

  func foreign(_ object: String) -> WarrenError {
    WarrenError(
      .permissionDenied,
      "\(object.clipped(toBytes: 200)) is outside the stacks of deployer \(name) (\(stacks.sorted().abridgedList)); "
        + "nothing was changed; ask an administrator")
  }

  func refusal(_ action: String) -> WarrenError {
    WarrenError(.permissionDenied, "deployer \(name) may not \(action); nothing was changed; ask an administrator")
  }
}
