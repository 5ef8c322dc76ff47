package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

package enum StackRecords {
  /// Creates, updates or removes the stored `ClusterStack`. If the stack's services were labelled without a deploy,
  /// they are recorded as its first deploy. Tasks are not changed.
  /// - Parameter members: the stack's entry of `labelledMembers`, if the caller already has it.
  package static func syncStack(
    _ name: String, members: [ObjectName]? = nil, in transaction: inout StoreTransaction
  ) throws {
    let stored = transaction.view.stack(name)
    var stack = stored ?? ClusterStack(name: name)
    let services = updateMembers(of: &stack, to: members, in: transaction.view)
    if stack.members.isEmpty || stack.deleting {
      if stack.downServices.isEmpty {
        try DeployHistory.dropDeploys(stack.deploys, of: &stack, in: &transaction)
        stack.isProject = false
      } else if stack.deleting {
        try DeployHistory.dropSecretValues(of: &stack, in: &transaction)
      }
      stack.filesDeploy = 0
      stack.sealedFiles = []
    } else if stack.deploys.isEmpty, !services.isEmpty {
      var deploy = DeployHistory.snapshot(of: services, as: 1, of: stack, in: transaction.view)
      deploy.isAdopted = true
      try DeployHistory.append(deploy, to: &stack, in: &transaction)
    }
    if stack.members.isEmpty, stack.downServices.isEmpty, !stack.deleting {
      if let stored { try transaction.remove(stored) }
    } else if stack != stored {
      try transaction.put(stack)
    }
  }

  /// Records the stack's current services if it has no history yet, so that the coming deploy can be rolled back.
  static func prepareDeploy(ofStack name: String, in transaction: inout StoreTransaction) throws {
    try transaction.view.stack(name)?.requireDeployable()
    try syncStack(name, in: &transaction)
  }

  /// Removes the stack's label from the resources that its Compose file now declares as external, so the stack never
  /// deletes them.
  static func disown(
    _ externals: [ObjectName], fromStack name: String, in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    let disowned = try externals.filter { try relabel($0, from: name, to: nil, in: &transaction) }
    if var stack = transaction.view.stack(name), !disowned.isEmpty {
      stack.disowned = Set(stack.disowned + disowned.map(\.lowercased)).sorted()
      try transaction.put(stack)
    }
    return disowned.map { Finding(.disowned, $0, text: "\($0) is now external, and no longer belongs to the stack") }
  }

  /// Undoes `disown`: restores the stack label on resources that the Compose file no longer declares as external.
  /// Resources that the stack did not create never get the label.
  /// - Parameter declared: the declared resources, in lower case.
  static func reclaim(
    _ declared: Set<ObjectName>, forStack name: String, in transaction: inout StoreTransaction
  ) throws {
    guard var stack = transaction.view.stack(name), !stack.disowned.isEmpty else { return }
    for object in stack.disowned where declared.contains(object) {
      _ = try relabel(object, from: nil, to: name, in: &transaction)
    }
    stack.disowned.removeAll(where: declared.contains)
    try transaction.put(stack)
  }

  /// - Returns: false when the object does not exist, or its stack label is not `old`.
  private static func relabel(
    _ name: ObjectName, from old: String?, to new: String?, in transaction: inout StoreTransaction
  ) throws -> Bool {
    func relabel<Object: StoreObject>(_ object: Object?, _ labels: WritableKeyPath<Object, [String: String]>) throws
      -> Bool
    {
      guard var object, object[keyPath: labels][ServiceSpec.stackLabel] == old else { return false }
      object[keyPath: labels][ServiceSpec.stackLabel] = new
      try transaction.put(object)
      return true
    }
    if let kind = name.secretKind { return try relabel(transaction.view.secret(kind, named: name.name), \.labels) }
    if name.kind == .network { return try relabel(transaction.view.network(named: name.name), \.labels) }
    return try relabel(transaction.view.volume(named: name.name), \.labels)
  }

  /// - Returns: the services that are not being deleted.
  static func updateMembers(
    of stack: inout ClusterStack, to members: [ObjectName]? = nil, in view: StoreView
  ) -> [ClusterService] {
    stack.members = members ?? view.labelledMembers(of: stack.name)[stack.name] ?? []
    // Drop deleted objects from `disowned`. Otherwise the stack could reclaim an unrelated object with the same name.
    stack.disowned.removeAll { !view.contains($0) }
    let names = stack.members.filter { $0.kind == .service }.map(\.name)
    let services = names.compactMap(view.service(named:)).filter { !$0.deleting }
    // A stack that is going down still has the services that it has just remembered.
    if !stack.deleting {
      stack.downServices.removeAll { down in services.contains { $0.spec.name == down.name && !$0.isDormant } }
    }
    stack.borrowed = view.resources(usedBy: services.map(\.spec)).subtracting(stack.members).sorted()
    return services
  }
}
