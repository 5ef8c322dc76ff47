package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
import Orchestration
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The rules for what a stack records of its git checkout, and for when `stack follow` may deploy it.
package enum StackSources {
  /// The size limit of a source, which shares a Raft entry with its deploy.
  static let mostBytes = 96 << 10
  static let otherFilesHold = "deployed from other files"
  private static let stoppedHold = "stopped"

  /// Why `stack follow` has to leave the stack as its owner has left it; nil if it may deploy.
  package static func hold(of stack: ClusterStack, in view: StoreView) -> String? {
    let services = view.services(ofStack: stack.name).filter { !$0.deleting }
    if stack.deleting || services.isEmpty || !stack.downServices.isEmpty { return "down" }
    if stack.source?.wasRolledBack == true { return "rolled back" }
    if let source = stack.source, source.formerCheckout == source.checkout { return otherFilesHold }
    return services.contains(where: holdsStack) ? stoppedHold : nil
  }

  private static func holdsStack(_ service: ClusterService) -> Bool {
    !service.deleting && service.control.isStopped && !service.isDormant
  }

  /// The advice for ending the stack's hold.
  static func resumption(of stack: ClusterStack, from source: StackSource, in view: StoreView) -> String {
    guard hold(of: stack, in: view) == stoppedHold else { return resumption(ofStack: stack.name, from: source) }
    let stopped = view.services(ofStack: stack.name).filter(holdsStack).map(\.spec.name).sorted()
    return "warren service start \(stopped.joined(separator: " "))"
  }

  /// The commands that end a hold by a manual deploy. The first one writes the commit's files, which passes held back.
  static func resumption(ofStack name: String, from source: StackSource) -> String {
    "on node \(source.node), run 'warren stack follow \(source.checkout.shellWord) --deploy \(name)', "
      + "and then deploy it by hand"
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

  /// Refuses a follower's deploy if a service that stays would no longer find data where it has written it, as when a
  /// volume's key is renamed or its target is mistyped. The error names all such data. Call it after that deploy.
  static func requireSameData(of services: [ServiceID], in transaction: StoreTransaction) throws {
    let before = MountResolver(transaction.base)
    let after = MountResolver(transaction.view)
    var losses: [String] = []
    for id in services {
      guard let old = transaction.base.service(id), let new = transaction.view.service(id) else { continue }
      let mounted = after.data(of: new)
      for data in before.data(of: old) where data.isWritten && data.record.hasData {
        let isKept = mounted.contains { other in
          (data.record.isInside(other.record) || other.record.id == data.record.id && other.record.hostPath == nil)
            && data.target.normalisedPath.isWithin(other.target.normalisedPath)
            && place(of: data.target, in: other, of: new) == place(of: data.target, in: data, of: old)
        }
        if isKept || data.record.options.type == "tmpfs" { continue }
        losses.append("service \(old.spec.name) would no longer have \(data.record.placeText) as its \(data.target)")
      }
    }
    if losses.isEmpty { return }
    throw WarrenError(.failedPrecondition, losses.sorted().joined(separator: "; "), reason: .needsConsent)
  }

  /// The path on the host, or in the volume, that a container's path stands for. It lies at or below the mount's
  /// target.
  private static func place(of path: String, in data: MountedData, of service: ClusterService) -> String {
    let mount = service.spec.task.container.mount(at: data.target)
    let top = mount?.kind == .bind ? mount?.source : data.record.hostPath
    let rest = path.normalisedPath.dropFirst(data.target.normalisedPath.count)
    return "\(top ?? "")/\(mount?.subpath ?? "")/\(rest)".normalisedPath
  }

  /// Records an administrator's deploy of all of a stack's services. Call it after that deploy.
  /// - Parameter node: the node on the client's machine. A deploy from any other machine keeps the source.
  static func record(
    _ intent: Warren_V1_DeployIntent, ofStack name: String, on node: NodeID?, in transaction: inout StoreTransaction
  ) throws {
    guard let old = transaction.view.stack(name) else { return }
    var stack = old
    if intent.follows {
      stack.source?.inputs = intent.source.inputs
      stack.source?.variables = intent.source.variables
      stack.source?.takeReadings(from: intent.source)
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
    if !intent.follows, node != nil, let earlier = old.source {
      noteDeparture(from: earlier, isFollowed: follower(of: old, in: transaction.view) != nil, of: &stack)
    }
    if stack != old { try transaction.put(stack) }
  }

  /// Remembers the followed checkout that a deploy by hand takes the stack from, so that `status` can name the stack.
  private static func noteDeparture(from earlier: StackSource, isFollowed: Bool, of stack: inout ClusterStack) {
    if stack.source == nil, isFollowed {
      stack.source = earlier
      stack.source?.formerCheckout = earlier.checkout
    } else if let checkout = stack.source?.checkout {
      let former = isFollowed ? earlier.checkout : earlier.formerCheckout
      if former != checkout { stack.source?.formerCheckout = former }
    }
  }
}

extension StackSource {
  /// Takes what a client has found while it read the stack's files.
  mutating func takeReadings(from wire: Warren_V1_StackSource) {
    buildInputs = wire.buildInputs
    missingVariables = wire.missingVariables
    digests = wire.digests
  }
}
