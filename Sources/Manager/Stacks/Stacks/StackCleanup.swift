import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Orchestration

/// Decides the next step of a stack's deletion or prune. Pure and stateless, so any leader can continue the work.
struct StackCleanup {
  enum Progress {
    /// More steps can run immediately.
    case advanced
    /// Tasks have to stop, or a rollout or a copy has to end.
    case waitsForStore
    /// Some data to be deleted is on a node that has not connected to the leader yet.
    case waitsForNode
    case done
  }

  private enum Verdict {
    case delete
    case keep
    case wait
  }

  let id: OperationID
  let isConnected: (NodeID) -> Bool
  let now: () -> Timestamp

  func advance(in transaction: inout StoreTransaction) throws -> Progress {
    var operation = try transaction.view.findOperation(id.rawValue)
    if operation.step == .cleaningUp { return .done }
    let progress = try advance(&operation, in: &transaction)
    if progress == .done { operation.step = .cleaningUp }
    try transaction.put(operation)
    return progress
  }

  private func advance(_ operation: inout ClusterOperation, in transaction: inout StoreTransaction) throws -> Progress {
    if try markServices(of: &operation, in: &transaction) { return .advanced }
    if operation.services.contains(where: { transaction.view.service($0) != nil }) {
      operation.step = .stopping
      return .waitsForStore
    }
    if operation.kind == .deleteStack { try StackRecords.syncStack(operation.subject, in: &transaction) }
    // List the stack's resources again. A deploy may have declared a resource external since this operation began, and
    // external resources must be kept.
    let members = transaction.view.labelledMembers(of: operation.subject)[operation.subject] ?? []
    let ordered = members.filter { $0.kind == .network } + members.filter { $0.secretKind != nil }
    let resources = ordered.filter { operation.deletes($0) }
    guard try delete(resources, of: &operation, in: &transaction) else {
      operation.step = .waiting
      return .waitsForStore
    }
    if let wait = try finishVolumes(among: members, of: &operation, in: &transaction) { return wait }
    try StackRecords.syncStack(operation.subject, in: &transaction)
    return .done
  }

  /// Marks as many services for deletion as fit one log entry.
  /// - Returns: false when all were marked already.
  private func markServices(
    of operation: inout ClusterOperation, in transaction: inout StoreTransaction
  ) throws -> Bool {
    guard case .deleteStack(var services, let volumes, let stage) = operation.work else { return false }
    let all = transaction.view.services(ofStack: operation.subject)
    for service in all where !services.contains(service.id) {
      services.append(service.id)
      operation.findings.append(Finding(.deleted, ObjectName(.service, service.spec.name)))
    }
    operation.work = .deleteStack(services: services, volumes: volumes, stage)
    let unmarked = all.filter { !$0.deleting }
    var budget = TransactionBudget()
    // Mark dependent services first. A service that waits for a dependency would start if that dependency were deleted.
    for var service in unmarked.filter(\.mayWaitForOthers) + unmarked.filter({ !$0.mayWaitForOthers }) {
      guard budget.take(service) else { break }
      service.deleting = true
      try transaction.put(service)
      operation.step = .stopping
    }
    return !unmarked.isEmpty
  }

  /// - Returns: false if some resources cannot be deleted yet, because services still use them.
  private func delete(
    _ resources: [ObjectName], of operation: inout ClusterOperation, in transaction: inout StoreTransaction
  ) throws -> Bool {
    let view = transaction.view
    let networkUsers = view.networkUsers()
    let secretUsers = SecretUsage.secretUsers(in: view)
    let decided = Set(operation.findings.map(\.object))
    var isComplete = true
    for resource in resources where !decided.contains(resource) {
      let secret = view.secret(named: resource)
      if let secret, !SecretUsage.certificateNames(using: secret, in: view).isEmpty {
        operation.findings.append(Finding(.kept, resource, text: "\(resource) is kept, because a certificate uses it"))
        continue
      }
      let users = secret.map { secretUsers[$0.id] } ?? networkUsers[resource.name.lowercased()]
      switch verdict(on: resource, users: users ?? [], stack: operation.subject, in: view) {
      case .wait: isComplete = false
      case .keep:
        operation.findings.append(
          Finding(.kept, resource, text: "\(resource) is kept, because a service still uses it"))
      case .delete:
        if let secret {
          try SecretRules.prune(secret, in: &transaction)
        } else if let network = view.network(named: resource.name) {
          try transaction.remove(network)
        }
        operation.findings.append(Finding(.deleted, resource))
      }
    }
    return isComplete
  }

  /// Decides whether to delete a resource now, keep it, or wait. The result is `wait` only if each service that uses
  /// the resource is being deleted, or belongs to this stack and has a new spec without the resource.
  private func verdict(on resource: ObjectName, users: [String], stack: String, in view: StoreView) -> Verdict {
    if users.isEmpty { return .delete }
    let areLeaving = users.compactMap(view.service(named:)).allSatisfy { user in
      user.deleting || user.spec.stack == stack && !view.resources(usedBy: [user.spec]).contains(resource)
    }
    return areLeaving ? .wait : .keep
  }

  /// Deletes the stack's volumes if the user requested it, and adds a finding for each volume that is kept.
  /// - Returns: the reason to wait, or nil if all volumes have been handled.
  private func finishVolumes(
    among members: [ObjectName], of operation: inout ClusterOperation, in transaction: inout StoreTransaction
  ) throws -> Progress? {
    guard case .deleteStack(_, let disposal, _) = operation.work else { return nil }
    let view = transaction.view
    let named = members.filter { $0.kind == .volume }.compactMap { view.volume(named: $0.name) }
    let deleted = Set(operation.findings.map(\.object))
    let unnamed = view.volumes.filter { volume in
      let wasUsed = volume.lastUsers.contains { $0.stack == operation.subject }
      if let owner = volume.owner { return deleted.contains(ObjectName(.service, owner.serviceName)) || wasUsed }
      return volume.isPath && volume.hasData && wasUsed
    }
    let volumes = Set(named + unnamed).sorted { ($0.name, $0.id) < ($1.name, $1.id) }
    let users = view.volumeUsers()
    let unwanted = volumes.filter { volume in
      // As in Compose, the files of a bind mount are never deleted, even if Warren stores them in a volume.
      let holdsUsersFiles = volume.isPath || volume.origin != nil
      let hasStayingUser = users[volume.id, default: []].contains { view.service(named: $0)?.deleting == false }
      return disposal != nil && !holdsUsersFiles && !hasStayingUser
    }
    let isAnyBusy = unwanted.contains { $0.transfer != nil || users[$0.id] != nil }
    if isAnyBusy { return .waitsForStore }
    let unreachable = unwanted.filter { $0.hasData && $0.nodeID.map(isConnected) == false }
    if unreachable.contains(where: { $0.nodeID.flatMap(view.node)?.state == .ready }) { return .waitsForNode }
    let outdated = unwanted.filter { $0.hasData && $0.nodeID.flatMap(view.node)?.isOutdated == true }
    for volume in volumes {
      guard unwanted.contains(volume), !unreachable.contains(volume), !outdated.contains(volume) else {
        var kept = volume.keptFinding
        if disposal != nil, let origin = volume.origin, !volume.isPath {
          let path = origin.path.isEmpty ? "a relative path" : origin.path
          kept.text += ", because it holds \(path); to delete it: warren volume delete \(volume.name)"
        } else if disposal != nil, !volume.isPath, let user = users[volume.id]?.first {
          kept.text += ", because service \(user) uses it"
        } else if disposal == nil, let reason = volume.nodeID.flatMap(view.node)?.outdatedReason {
          kept.text += ", but no task can start on it; \(reason)"
        }
        operation.findings.append(kept)
        continue
      }
      try VolumeRecords.discard(volume, now: now(), in: &transaction)
      let location = volume.location(toTrash: disposal == .trash, now: now())
      if let location, volume.hasData || isConnected(location.node) {
        operation.garbage.append(location)
      }
      let text = "\(volume.placeText) was deleted" + (volume.options.isEmpty ? "" : "; what it mounted stays")
      operation.findings.append(Finding(.deleted, ObjectName(.volume, volume.name), on: volume.nodeID, text: text))
    }
    if let volume = unreachable.first {
      operation.failure = ClusterOperation.Failure(
        WarrenError(
          .failedPrecondition,
          "\(volume.placeText) was not deleted, because its node cannot be reached; the rest of the stack was; "
            + "repeat the command when the node is back, or use 'warren volume delete --force \(volume.name)'"))
    } else if let volume = outdated.first, let reason = volume.nodeID.flatMap(view.node)?.outdatedReason {
      operation.failure = ClusterOperation.Failure(
        WarrenError(
          .failedPrecondition,
          "\(volume.placeText) was not deleted, but the rest of the stack was; \(reason), then repeat the command"))
    }
    return nil
  }
}

extension ClusterOperation {
  fileprivate var services: [ServiceID] {
    switch work {
    case .deleteStack(let services, _, _), .pruneStack(let services, _, _): services
    default: []
    }
  }

  fileprivate func deletes(_ resource: ObjectName) -> Bool {
    if case .pruneStack(_, let resources, _) = work { resources.contains(resource) } else { kind == .deleteStack }
  }
}
