import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore

extension Deployer {
  /// Throws if the transaction changes another stack's objects or access, or gives the deployer's stacks new access.
  package func review(_ transaction: StoreTransaction) throws {
    let before = StackOwnership(stacks: stacks, view: transaction.base)
    var services: [(old: ClusterService?, new: ClusterService?)] = []
    var runs: [ClusterTask] = []
    for change in transaction.changes {
      switch change {
      case .service(let old, let new):
        guard let name = (new ?? old)?.spec.name else { continue }
        try requireOwn(old?.spec.labels, new?.spec.labels, ObjectName(.service, name), before)
        if Self.isBookkeeping(old, new) { continue }
        if let old { try requireConfined(old.spec.task, of: name, to: "change", in: before.view) }
        services.append((old, new))
      case .task(let old, let new):
        try review(old, new, in: transaction.view, before)
        if old == nil, let new { runs.append(new) }
      case .volume(let old, let new): try review(old, new, before)
      case .secret(var old, let new):
        old?.bindings = new?.bindings ?? 0
        if old != new { try review(old, new, before) }
      case .network(var old, let new):
        old?.bindings = new?.bindings ?? 0
        if old != new { try review(old, new, before) }
      case .stack(let old, let new):
        if let name = (new ?? old)?.name, !stacks.contains(name) { throw foreign("stack \(name)") }
      // Allow these kinds. They change only as a side effect of the changes reviewed above, and no request can set
      // their content directly.
      case .cluster, .node, .secretValue, .stackDeploy, .operation, .request, .image, .standbyGroup: break
      case .context(_?, let new?) where new.id.rawValue == serial && new.revokedAt != nil: break
      default: throw refusal("change a \(change.kind)")
      }
    }
    try reviewReach(of: transaction, changed: services, runs: runs)
    try requireSameStandbys(transaction)
  }

  /// Throws if a standby ends or loses `auto`. Under a default, a change of a mount or a constraint can cause that.
  private func requireSameStandbys(_ transaction: StoreTransaction) throws {
    for case .volume(let old?, let new?) in transaction.changes {
      guard let declared = old.declaredStandby, transaction.base.standbyGroup(of: old.id) != nil,
        new.declaredStandby == nil || declared.failover == .auto && new.declaredStandby?.failover != .auto
      else { continue }
      throw refusal("weaken the 'x-warren.standby' of volume \(old.name)")
    }
  }

  private func reviewReach(
    of transaction: StoreTransaction, changed: [(old: ClusterService?, new: ClusterService?)], runs: [ClusterTask]
  ) throws {
    // Decide ownership from the view after the transaction, but with the transaction's service changes undone.
    var view = transaction.view
    for case .service(let old, let new) in transaction.changes {
      if let old { view.set(old) } else if let new { view.remove(new) }
    }
    let change = ReachChange(from: transaction.base, to: transaction.view, StackOwnership(stacks: stacks, view: view))
    var refused = RefusedKeys()
    refused.add(change.gained + change.unpublished)
    for (old, new) in changed {
      if let new, !new.deleting {
        let hasData = view.volumes.contains { $0.owner?.isOf(new) == true && $0.hasData }
        refused.add(ServiceLimits.violations(from: old?.spec, to: new.spec, hasData: hasData), of: new.spec.name)
        refused.add(change.eventualGains(of: new))
      } else if let old {
        refused.add(ServiceLimits.obstaclesToRemoval(of: old.spec), of: old.spec.name)
        refused.noteRemoval(of: old.spec.name)
      }
    }
    for task in runs {
      guard let service = transaction.view.service(task.serviceID) else { continue }
      var run = service
      run.spec.task = task.spec
      refused.add(ServiceLimits.violations(from: service.spec, to: run.spec), of: task.serviceName)
      refused.add(change.gains(of: run, slots: task.slot...task.slot))
    }
    if let action = refused.action { throw refusal(action) }
    let others = change.changesToOthers
    if !others.isEmpty { throw refusal("change \(others.abridgedList), which another stack has") }
  }

  /// Whether only bookkeeping fields differ. Every deploy updates those fields, even in an unchanged service.
  private static func isBookkeeping(_ old: ClusterService?, _ new: ClusterService?) -> Bool {
    let isSame = old?.spec == new?.spec && old?.revision == new?.revision && old?.pulledDigest == new?.pulledDigest
    let isInSameState = old?.deleting == new?.deleting && old?.control.isStopped == new?.control.isStopped
    return isSame && isInSameState && old?.rollout == new?.rollout
  }

  private func review(
    _ old: ClusterTask?, _ new: ClusterTask?, in view: StoreView, _ ownership: StackOwnership
  ) throws {
    guard let task = new ?? old else { return }
    guard let service = view.service(task.serviceID), ownership.owns(service.spec.labels) else {
      throw foreign("service \(task.serviceName)")
    }
    if old == nil {
      try requireConfined(service.spec.task, of: task.serviceName, to: "enter", in: ownership.view)
    } else if task.run != nil, old?.desiredState != new?.desiredState {
      try requireConfined(task.spec, of: task.serviceName, to: "stop a run of", in: ownership.view)
    }
  }

  /// Reviews a change to a volume's record. Whether a service may mount the volume is checked when that service is
  /// reviewed.
  private func review(_ old: ClusterVolume?, _ new: ClusterVolume?, _ ownership: StackOwnership) throws {
    guard let volume = new ?? old else { return }
    if (old?.options.values ?? [:]) != (new?.options.values ?? [:]) {
      throw refusal("change 'driver_opts' of volume \(volume.name)")
    }
    let isDeleted = new == nil ? volume.hasData && !volume.isPath : new?.disposal == .delete && old?.disposal != .delete
    if isDeleted { throw refusal("delete the data of volume \(volume.name) for good") }
    guard let new else { return }
    // Only these labels are protected. A deploy sets the others, which just say how the stack's files are mounted.
    try requireSameLabels([ClusterVolume.promotedLabel, Drill.label], old?.labels, new.labels, "volume \(new.name)")
    let isRelabelled = old?.labels[ServiceSpec.stackLabel] != new.labels[ServiceSpec.stackLabel]
    let isNamed = old == nil && !new.isPath && new.owner == nil
    if isRelabelled || isNamed { try requireOwn(old?.labels, new.labels, ObjectName(.volume, new.name), ownership) }
    if let origin = new.origin, origin != old?.origin, !stacks.contains(origin.project) {
      throw foreign("the path \(origin.path.quoted) of project \(origin.project.quoted)")
    }
  }

  private func review(_ old: ClusterSecret?, _ new: ClusterSecret?, _ ownership: StackOwnership) throws {
    guard let secret = new ?? old else { return }
    let object = ObjectName(secret.kind, secret.name)
    try requireOwn(old?.labels, new?.labels, object, ownership)
    try requireSameLabels([Drill.label], old?.labels, new?.labels, "\(object)")
    guard let old, old.version != new?.version else { return }
    // Check the secret's users here. A one-off run can store a new value without changing any service, so the review of
    // service changes would miss them.
    let users = ownership.view.services.filter { service in
      !service.deleting && service.spec.task.container.secretReferences.contains { $0.reference.secretID == old.id }
    }
    guard let user = users.first(where: { !ownership.mayChange($0.spec) }) else { return }
    throw refusal("change \(object), which service \(user.spec.name) uses")
  }

  private func review(_ old: ClusterNetwork?, _ new: ClusterNetwork?, _ ownership: StackOwnership) throws {
    guard let network = new ?? old else { return }
    let object = ObjectName(.network, network.name)
    try requireOwn(old?.labels, new?.labels, object, ownership)
    // A network's host address must not change, because other stacks that join the network publish their ports on it.
    let fixed = old == nil ? [Drill.label] : [Drill.label, ClusterNetwork.hostAddressLabel]
    try requireSameLabels(fixed, old?.labels, new?.labels, "\(object)")
    let name = network.name.lowercased()
    if old == nil, name.hasSuffix("_default"), !stacks.contains(where: { name == "\($0.lowercased())_default" }) {
      throw refusal("create \(object), which would be the default network of another stack")
    }
  }

  private func requireSameLabels(
    _ keys: [String], _ old: [String: String]?, _ new: [String: String]?, _ object: String
  ) throws {
    guard let new, let key = keys.first(where: { old?[$0] != new[$0] }) else { return }
    throw refusal("change 'labels: \(key)' of \(object)")
  }

  /// - Parameters:
  ///   - old: the object's labels; nil if the object is new.
  ///   - new: the labels after the change; nil if the object is removed.
  private func requireOwn(
    _ old: [String: String]?, _ new: [String: String]?, _ object: ObjectName, _ ownership: StackOwnership
  ) throws {
    guard [old, new].compactMap(\.self).allSatisfy(ownership.owns) else { throw foreign("\(object)") }
    if old == nil, !ownership.mayCreate(object.name) {
      throw refusal("create \(object), whose 'name' does not begin with that of its stack")
    }
  }
}
