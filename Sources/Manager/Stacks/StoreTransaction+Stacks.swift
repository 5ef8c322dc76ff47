package import ClusterModel
package import ClusterStore
import Orchestration

/// Keeps a stack's object in step with its members.
extension StoreTransaction {
  /// Creates, updates or removes the stack's object. Services without a history, such as those that 0.2.0 deployed,
  /// become its first deploy. No task is touched.
  /// - Parameter members: those of `labelledMembers`, if the caller has them.
  package mutating func syncStack(_ name: String, members: [ObjectName]? = nil) throws {
    let stored = view.stack(name)
    var stack = stored ?? ClusterStack(name: name)
    let services = updateMembers(of: &stack, to: members)
    if stack.members.isEmpty || stack.deleting {
      try dropDeploys(stack.deploys, of: &stack)
    } else if stack.deploys.isEmpty, !services.isEmpty {
      var deploy = view.snapshot(of: services, as: 1, of: stack)
      deploy.isAdopted = true
      try append(deploy, to: &stack)
      // 0.2.0 did not record which job an update waits for.
      for service in services where service.isUpdatingAfterJobs { try bindJobs(of: service.id, isUpdated: true) }
    }
    if stack.members.isEmpty, !stack.deleting {
      if let stored { try remove(stored) }
    } else if stack != stored {
      try put(stack)
    }
  }

  /// Adopts the stack if the leader has not yet, so that the deploy can be rolled back.
  mutating func prepareDeploy(ofStack name: String) throws {
    try view.stack(name)?.requireDeployable()
    try syncStack(name)
  }

  /// Takes the stack's label from what its file now calls external, so that the stack can never delete it.
  mutating func disown(_ externals: [ObjectName], fromStack name: String) throws -> [Finding] {
    let disowned = try externals.filter { try relabel($0, from: name, to: nil) }
    if var stack = view.stack(name), !disowned.isEmpty {
      stack.disowned = Set(stack.disowned + disowned.map(\.lowercased)).sorted()
      try put(stack)
    }
    return disowned.map { Finding(.disowned, $0, text: "\($0) is now external, and no longer belongs to the stack") }
  }

  /// Takes back what the stack has disowned and its file declares again. It never takes what it did not create.
  /// - Parameter declared: in lower case.
  mutating func reclaim(_ declared: Set<ObjectName>, forStack name: String) throws {
    guard var stack = view.stack(name), !stack.disowned.isEmpty else { return }
    for object in stack.disowned where declared.contains(object) { _ = try relabel(object, from: nil, to: name) }
    stack.disowned.removeAll(where: declared.contains)
    try put(stack)
  }

  /// - Returns: false when the object does not exist, or has another label than `old`.
  private mutating func relabel(_ name: ObjectName, from old: String?, to new: String?) throws -> Bool {
    func relabel<Object: StoreObject>(_ object: Object?, _ labels: WritableKeyPath<Object, [String: String]>) throws
      -> Bool
    {
      guard var object, object[keyPath: labels][ServiceSpec.stackLabel] == old else { return false }
      object[keyPath: labels][ServiceSpec.stackLabel] = new
      try put(object)
      return true
    }
    if let kind = name.secretKind { return try relabel(view.secret(kind, named: name.name), \.labels) }
    if name.kind == .network { return try relabel(view.network(named: name.name), \.labels) }
    return try relabel(view.volume(named: name.name), \.labels)
  }

  /// - Returns: the services that are not being deleted.
  func updateMembers(of stack: inout ClusterStack, to members: [ObjectName]? = nil) -> [ClusterService] {
    stack.members = members ?? view.labelledMembers()[stack.name] ?? []
    // An object that is later created under the name of a deleted one was never the stack's.
    stack.disowned.removeAll { !view.contains($0) }
    let names = stack.members.filter { $0.kind == .service }.map(\.name)
    let services = names.compactMap(view.service(named:)).filter { !$0.deleting }
    stack.borrowed = view.resources(usedBy: services.map(\.spec)).subtracting(stack.members).sorted()
    return services
  }
}
