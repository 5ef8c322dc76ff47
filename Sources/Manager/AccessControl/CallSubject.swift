package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
import WarrenAPI
import WarrenProto

/// The objects that a request names. These objects determine whether a deployer may make the call, and are recorded in
/// the audit log.
package struct CallSubject: Sendable {
  enum Target: Sendable {
    case service(String)
    case task(String)
    case stack(String)
    case volume(String)
    case operation(String)
    /// A secret, a config or a registry login, by id or name.
    case secret(String)
    case network(String)
    /// An object that belongs to no stack.
    case other(String)
  }

  struct Object {
    var text: String
    var stack: String?
  }

  private(set) var targets: [Target] = []
  private(set) var command: [String] = []
  /// The action to write to the audit log instead of the RPC's name, if there is a more precise one.
  private var action: String?
  /// The service or volume that the call affects, recorded in the audit log in addition to the targets.
  private var part: String?
  /// Whether the call neither changes anything nor reads data.
  package private(set) var isHarmless = false

  /// - Parameter message: the call's first message.
  package init(of message: (some Sendable)?) {
    guard let message else { return }
    targets = (Self.workloads(in: message) ?? Self.data(in: message) ?? Self.settings(in: message))
    switch message {
    case let request as Warren_V1_ExecRequest:
      command = request.start.port == 0 ? request.start.command : ["forward", "\(request.start.port)"]
    case let request as Warren_V1_ClaimStackRequest: part = "stack \(request.name)"
    case let request as Warren_V1_StartRunRequest:
      command = request.overrides.entrypoint + request.overrides.args
      part = "service \(request.service)"
    case let request as Warren_V1_CopyFromTaskRequest: command = [request.path]
    case let request as Warren_V1_CopyToTaskRequest: command = [request.start.path]
    case let request as Warren_V1_SignalTaskRequest: command = [request.signal]
    case let request as Warren_V1_SyncFilesRequest: isHarmless = request.sync.dryRun
    case let request as Warren_V1_PruneBackupsRequest: isHarmless = request.dryRun
    case let request as Warren_V1_PruneImagesRequest: isHarmless = request.dryRun
    case let request as Warren_V1_GetSecretByNameRequest: isHarmless = request.kind != .config
    case let request as Warren_V1_ControlServicesRequest: action = "service \(request.action)"
    case let request as Warren_V1_StartUpdateRequest: if request.hasDeploy { action = "rehearse" }
    case let request as Warren_V1_StartRestoreRequest: if request.restore.hasRollback { action = "stack rollback" }
    case let request as Warren_V1_ChangeRolloutRequest:
      if case .rollBackTo = request.action { action = "service rollback" }
    case let request as Warren_V1_CreateVolumeRequest: part = "volume \(request.name)"
    default: break
    }
  }

  private static func workloads(in message: some Sendable) -> [Target]? {
    switch message {
    case let request as Warren_V1_ApplyServicesRequest: deploy(request)
    case let request as Warren_V1_StartRunRequest:
      request.hasDeclared ? deploy(request.declared) : [.service(request.service)]
    case let request as Warren_V1_CreateServiceRequest: [.other("service \(request.spec.name)")]
    case let request as Warren_V1_UpdateServiceRequest: [.service(request.id)]
    case let request as Warren_V1_ChangeRolloutRequest: [.service(request.id)]
    case let request as Warren_V1_DeleteServiceRequest: [.service(request.id)]
    case let request as Warren_V1_GetServiceRequest: [.service(request.id)]
    case let request as Warren_V1_ControlServicesRequest:
      request.stack.isEmpty ? request.services.map(Target.service) : [.stack(request.stack)]
    case let request as Warren_V1_CheckDeployRequest:
      (request.serviceIds + request.watch.rollouts.keys + request.watch.jobs).map(Target.service)
    case let request as Warren_V1_PullImageRequest: request.forServices.map(Target.service)
    case let request as Warren_V1_ServiceLogsRequest: named(service: request.service, task: request.task)
    case let request as Warren_V1_ListTasksRequest: named(service: request.service)
    case let request as Warren_V1_WatchTasksRequest: named(service: request.service)
    case let request as Warren_V1_ExecRequest: named(service: request.start.service, task: request.start.task)
    case let request as Warren_V1_GetTaskRequest: [.task(request.id)]
    case let request as Warren_V1_EndRunRequest: [.task(request.task)]
    case let request as Warren_V1_CopyFromTaskRequest: [.task(request.task)]
    case let request as Warren_V1_CopyToTaskRequest: [.task(request.start.task)]
    case let request as Warren_V1_ListProcessesRequest: [.task(request.task)]
    case let request as Warren_V1_SignalTaskRequest: [.task(request.task)]
    case let request as Warren_V1_GetStackRequest: [.stack(request.name)]
    case let request as Warren_V1_RollBackStackRequest: [.stack(request.name)]
    case let request as Warren_V1_CheckImagesRequest: request.stack.isEmpty ? [] : [.stack(request.stack)]
    case let request as Warren_V1_StartUpdateRequest:
      request.hasDeploy ? deploy(request.deploy) : [.stack(request.stack)]
    case let request as Warren_V1_DeleteStacksRequest: request.names.map(Target.stack)
    case let request as Warren_V1_GetOperationRequest: [.operation(request.id)]
    case let request as Warren_V1_CancelOperationRequest: [.operation(request.id)]
    default: nil
    }
  }

  private static func data(in message: some Sendable) -> [Target]? {
    switch message {
    case let request as Warren_V1_CreateVolumeRequest:
      request.labels[ServiceSpec.stackLabel].map { [.stack($0)] } ?? [.other("volume \(request.name)")]
    case let request as Warren_V1_GetVolumeByNameRequest: [.volume(request.name)]
    case let request as Warren_V1_ImportVolumeRequest: [.volume(request.name)]
    case let request as Warren_V1_SyncFilesRequest: [.volume(request.volume)]
    case let request as Warren_V1_UpdateVolumeRequest: [.volume(request.id)]
    case let request as Warren_V1_DeleteVolumeRequest: [.volume(request.id)]
    case let request as Warren_V1_UndeleteVolumeRequest: [.volume(request.id)]
    case let request as Warren_V1_ReleaseVolumeRequest: [.volume(request.id)]
    case let request as Warren_V1_AdoptVolumeRequest: [.volume(request.id)]
    case let request as Warren_V1_StartVolumeMoveRequest: [.volume(request.id)]
    case let request as Warren_V1_StartFailoverRequest: [.volume(request.id)]
    case let request as Warren_V1_VerifyVolumeRequest: [.volume(request.id)]
    case let request as Warren_V1_ExportVolumeRequest: [.volume(request.id)]
    case let request as Warren_V1_StartRestoreRequest:
      request.restore.scope == .stack ? [.stack(request.restore.name)] : [.volume(request.restore.name)]
    case let request as Warren_V1_StartDrillsRequest: request.stack.isEmpty ? [] : [.stack(request.stack)]
    case let request as Warren_V1_BackupSelection:
      request.stack.isEmpty ? [.other(request.volume + request.destination)] : [.stack(request.stack)]
    default: nil
    }
  }

  private static func settings(in message: some Sendable) -> [Target] {
    if let request = message as? Warren_V1_DeleteSecretRequest { return [.secret(request.id)] }
    if let request = message as? Warren_V1_DeleteNetworkRequest { return [.network(request.id)] }
    let name: String? =
      switch message {
      case let request as Warren_V1_JoinClusterRequest: request.node.id
      case let request as Warren_V1_UpdateNodeRequest: request.id
      case let request as Warren_V1_RemoveNodeRequest: request.id
      case let request as Warren_V1_ChangeNodeRoleRequest: request.id
      case let request as Warren_V1_StartDrainRequest: request.nodeID
      case let request as Warren_V1_GenerateJoinTokenRequest: "\(request.role)"
      case let request as Warren_V1_CreateSecretRequest: "\(request.kind) \(request.name)"
      case let request as Warren_V1_UpdateSecretRequest: "\(request.kind) \(request.name)"
      case let request as Warren_V1_GetSecretByNameRequest: "\(request.kind) \(request.name)"
      case let request as Warren_V1_CreateNetworkRequest: request.name
      case let request as Warren_V1_AddCertificateRequest: request.names.first
      case let request as Warren_V1_RenewCertificateRequest: request.name
      case let request as Warren_V1_DeleteCertificateRequest: request.name
      case let request as Warren_V1_AddAlertRequest: request.name
      case let request as Warren_V1_TestAlertRequest: request.name
      case let request as Warren_V1_DeleteAlertRequest: request.name
      case let request as Warren_V1_SilenceAlertsRequest: request.target
      case let request as Warren_V1_PutBackupDestinationRequest: request.name
      case let request as Warren_V1_DeleteBackupDestinationRequest: request.name
      case let request as Warren_V1_RepairBackupsRequest: request.destination
      case let request as Warren_V1_PruneBackupsRequest: request.destination
      case let request as Warren_V1_InviteRequest: "\(request.role) \(request.name)"
      case let request as Warren_V1_RevokeContextRequest: request.name
      case let request as Warren_V1_RevokeCertificateRequest: "\(request.subject) \(request.serial)"
      default: nil
      }
    return name.map { [.other($0)] } ?? []
  }

  private static func named(service: String, task: String = "") -> [Target] {
    (service.isEmpty ? [] : [.service(service)]) + (task.isEmpty ? [] : [.task(task)])
  }

  private static func deploy(_ request: Warren_V1_ApplyServicesRequest) -> [Target] {
    guard request.stack.isEmpty else { return [.stack(request.stack)] }
    return [.other((request.changes + request.intent.services).map(\.spec.name).joined(separator: ", "))]
  }

  /// Fills in the record's action, objects, stacks and command.
  package func describe(in record: inout AuditRecord, _ view: StoreView) {
    let objects = targets.prefix(20).map { (try? $0.object(in: view)) ?? Object(text: $0.text) }
    let names = (objects.map(\.text) + [part].compactMap(\.self)).distinct(by: \.self)
    record.action = action ?? record.action
    record.object = SafeText.singleLine(names.joined(separator: ", ").clipped(toBytes: 200))
    record.stacks = Set(objects.compactMap { $0.stack?.clipped(toBytes: 64) }).sorted()
    record.command = command.joined(separator: " ").clipped(toBytes: 500)
  }
}

extension CallSubject.Target {
  var text: String {
    switch self {
    case .service(let name): "service \(name)"
    case .task(let id): "task \(id)"
    case .stack(let name): "stack \(name)"
    case .volume(let name): "volume \(name)"
    case .operation(let id): "operation \(id)"
    case .secret(let id): "secret \(id)"
    case .network(let id): "network \(id)"
    case .other(let text): text
    }
  }

  /// Looks the target up in the store.
  /// - Throws: `notFound`, as the handler would.
  func object(in view: StoreView) throws(WarrenError) -> CallSubject.Object {
    switch self {
    case .service(let name):
      let spec = try view.findService(name).spec
      return .init(text: "service \(spec.name)", stack: spec.stack)
    case .task(let id):
      let task = try view.findTask(id)
      return .init(text: "task \(task.displayName)", stack: view.service(task.serviceID)?.spec.stack)
    case .volume(let name):
      let volume = try view.findVolume(name)
      return .init(text: "volume \(volume.name)", stack: volume.labels[ServiceSpec.stackLabel])
    case .secret(let id): return .init(text: view.secret(Identifier(id)).map { "\($0.kind.noun) \($0.name)" } ?? text)
    case .network(let id): return .init(text: "network \(try view.findNetwork(id).name)")
    case .operation(let id):
      let operation = view.operation(OperationID(id))
      let isOfStack = [.pruneStack, .updateStack].contains(operation?.kind)
      return .init(text: operation?.title ?? text, stack: isOfStack ? operation?.subject : nil)
    case .stack(let name): return .init(text: text, stack: name)
    case .other: return .init(text: text)
    }
  }
}
