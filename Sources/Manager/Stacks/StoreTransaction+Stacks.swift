package import ClusterModel
package import ClusterStore

/// Keeps a stack's object in step with its members.
extension StoreTransaction {
  /// Creates, updates or removes the stack's object. Services without a history, such as those that 0.2.0 deployed,
  /// become its first deploy. No service or task is written.
  /// - Parameter members: those of `labelledMembers`, if the caller has them.
  package mutating func syncStack(_ name: String, members: [ObjectName]? = nil) throws {
    let stored = view.stack(name)
    var stack = stored ?? ClusterStack(name: name)
    let services = updateMembers(of: &stack, to: members)
    if services.isEmpty {
      try dropDeploys(stack.deploys, of: &stack)
    } else if stack.deploys.isEmpty, !stack.deleting {
      var deploy = view.snapshot(of: services, as: 1, of: stack)
      deploy.isAdopted = true
      try append(deploy, to: &stack)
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
  mutating func disown(_ externals: [ObjectName], fromStack stack: String) throws -> [Finding] {
    func disown<Object: StoreObject>(_ object: Object?, _ labels: WritableKeyPath<Object, [String: String]>) throws
      -> Bool
    {
      guard var object, object[keyPath: labels][ServiceSpec.stackLabel] == stack else { return false }
      object[keyPath: labels][ServiceSpec.stackLabel] = nil
      try put(object)
      return true
    }
    let disowned = try externals.filter { external in
      if let kind = external.secretKind { return try disown(view.secret(kind, named: external.name), \.labels) }
      if external.kind == .network { return try disown(view.network(named: external.name), \.labels) }
      return try disown(view.volume(named: external.name), \.labels)
    }
    return disowned.map { Finding(.disowned, $0, text: "\($0) is now external, and no longer belongs to the stack") }
  }

  /// - Returns: the services that are not being deleted.
  mutating func updateMembers(of stack: inout ClusterStack, to members: [ObjectName]? = nil) -> [ClusterService] {
    stack.members = members ?? view.labelledMembers()[stack.name] ?? []
    let names = stack.members.filter { $0.kind == .service }.map(\.name)
    let services = names.compactMap(view.service(named:)).filter { !$0.deleting }
    stack.borrowed = view.resources(usedBy: services.map(\.spec)).subtracting(stack.members).sorted()
    return services
  }
}
