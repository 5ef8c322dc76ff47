import ClusterModel
package import ClusterStore
package import ManagerCore
package import WarrenProto

/// Keeps one machine's project from replacing another's. Under Docker, two servers may each have a project in a
/// directory `app`; in a cluster, both would be the stack `app`.
package enum StackMachines {
  private static let most = 64

  /// Remembers the client's machine as one of the stack's.
  /// - Throws: `failedPrecondition` if only other machines have deployed the stack, and the user has not named it.
  package static func claim(
    _ request: Warren_V1_ClaimStackRequest, sealer: SecretSealer, in transaction: inout StoreTransaction
  ) throws {
    let view = transaction.view
    guard var stack = view.stack(request.name) else { return }
    let machine = request.nodeID.isEmpty ? request.hostname : request.nodeID
    if stack.machines.contains(machine) { return }
    // The files that 0.8.0 kept have the host name of their last deploy.
    let kept = try? ProjectFiles.files(ofStack: stack.name, sealer: sealer, in: view).files.machine
    let others = stack.machines.isEmpty ? [kept ?? ""].filter { !$0.isEmpty && $0 != request.hostname } : stack.machines
    guard request.named || others.isEmpty else {
      throw WarrenError(
        .failedPrecondition,
        "stack \(stack.name) was deployed from \(others.abridgedList), and here only the directory has that name; "
          + "nothing was changed; if it is the same project, repeat the command with its name "
          + "('compose -p \(stack.name)', 'stack deploy \(stack.name)'); "
          + "if not, give this one another name, with 'name:' in its file")
    }
    if request.dryRun { return }
    for known in (stack.machines.isEmpty ? others : []) + [machine] { add(known, to: &stack) }
    try transaction.put(stack)
  }

  /// Remembers the machine of a deploy or a one-off command.
  static func record(_ deploy: Deploy, in transaction: inout StoreTransaction) throws {
    guard let old = deploy.stack.flatMap(transaction.view.stack), let files = deploy.intent?.wire.files else { return }
    // A CI job has a new host name each time, which would push the others out.
    guard deploy.isByAdministrator || old.machines.isEmpty else { return }
    var stack = old
    add(deploy.localNode?.rawValue ?? files.machine, to: &stack)
    if stack != old { try transaction.put(stack) }
  }

  private static func add(_ machine: String, to stack: inout ClusterStack) {
    let name = machine.clipped(toBytes: 255)
    if name.isEmpty || stack.machines.contains(name) { return }
    stack.machines = (stack.machines + [name]).suffix(most)
  }
}
