package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The rules for what a stack records of its git checkout, and for when `stack follow` may deploy it.
package enum StackSources {
  /// The size limit of a source, which shares a Raft entry with its deploy.
  static let mostBytes = 96 << 10

  /// Why `stack follow` has to leave the stack as its owner has left it; nil if it may deploy.
  package static func hold(of stack: ClusterStack, in view: StoreView) -> String? {
    let services = view.services(ofStack: stack.name).filter { !$0.deleting }
    if stack.deleting || services.isEmpty || !stack.downServices.isEmpty { return "down" }
    if stack.source?.wasRolledBack == true { return "rolled back" }
    return services.contains { $0.control.isStopped && !$0.isDormant } ? "stopped" : nil
  }

  /// The follower of the checkout that the stack was deployed from.
  package static func follower(of stack: ClusterStack, in view: StoreView) -> Follower? {
    stack.source.flatMap { source in view.node(source.node)?.followers.first { $0.checkout == source.checkout } }
  }

  /// The commit of the files that the stack was last deployed from; empty if it is unknown.
  package static func commit(of stack: ClusterStack, in view: StoreView) -> String {
    var origin = UInt64.max
    for deploy in view.deploys(of: stack).reversed() where deploy.number <= origin {
      if !deploy.commit.isEmpty { return deploy.commit }
      // An update of the images keeps the files of the deploy before it.
      origin = deploy.origin
    }
    return stack.source.flatMap { $0.wasRolledBack ? nil : $0.commit } ?? ""
  }

  /// Holds the stack until its next deploy by hand, since the next commit would undo the rollback.
  package static func noteRollback(ofStack name: String?, in transaction: inout StoreTransaction) throws {
    guard var stack = name.flatMap(transaction.view.stack), stack.source != nil else { return }
    stack.source?.wasRolledBack = true
    try transaction.put(stack)
  }

  /// Refuses a follower's deploy if the owner has acted since the pass began. A build can take minutes.
  static func requireFollowed(_ name: String, from declared: Warren_V1_StackSource, in view: StoreView) throws {
    let stack = try view.findStack(name)
    let hasMoved = stack.source?.node.rawValue != declared.nodeID || stack.source?.checkout != declared.checkout
    guard let change = hasMoved ? "deployed from another place" : hold(of: stack, in: view) else { return }
    throw WarrenError(.conflict, "stack \(name) is \(change) by now; nothing was changed; deploy it by hand")
  }

  /// Records an administrator's deploy of all of a stack's services. Call it after that deploy.
  /// - Parameter node: the node on the client's machine. A deploy from any other machine keeps the source.
  static func record(
    _ intent: Warren_V1_DeployIntent, ofStack name: String, on node: NodeID?, in transaction: inout StoreTransaction
  ) throws {
    guard transaction.view.supports(.independence), let old = transaction.view.stack(name) else { return }
    var stack = old
    if intent.follows {
      stack.source?.inputs = intent.source.inputs
      stack.source?.variables = intent.source.variables
      stack.source?.isUnfinished = true
    } else if node != nil {
      stack.source = intent.hasSource ? StackSource(wire: intent.source) : nil
      if let earlier = old.source, earlier.checkout == stack.source?.checkout {
        let content = earlier.contentCommit.isEmpty ? earlier.commit : earlier.contentCommit
        if content != stack.source?.commit { stack.source?.contentCommit = content }
      }
    } else {
      stack.source?.wasRolledBack = false
    }
    if let size = try stack.source.map({ (try $0.wire.serializedBytes() as [UInt8]).count }), size > mostBytes {
      stack.source = nil
    }
    if stack != old { try transaction.put(stack) }
  }
}
