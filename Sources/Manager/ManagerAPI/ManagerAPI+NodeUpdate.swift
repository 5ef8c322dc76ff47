import ClusterModel
import ClusterStore
import DataRules
package import GRPCCore
import ManagerCore
import Stacks
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  /// The default for how long a draining node's tasks keep running while they wait for their replacements.
  static let defaultDrainGrace = Duration.seconds(300)
  static let longestDrainGrace = Duration.seconds(7 * 86_400)

  static func drainGrace(_ requested: Duration?) throws(WarrenError) -> Duration {
    let grace = requested ?? defaultDrainGrace
    if grace >= .zero, grace <= longestDrainGrace { return grace }
    throw WarrenError(
      .invalidArgument,
      "the grace of a drain cannot be \(grace); tasks may stay from 0 seconds to 7 days; leave it out for 5 minutes")
  }

  /// This call is idempotent, so it needs no request id.
  package func updateNode(request: Warren_V1_UpdateNodeRequest, context: ServerContext) async throws
    -> Warren_V1_UpdateNodeResponse
  {
    let availability = try ClusterNode.Availability(requested: request.availability)
    let grace = try Self.drainGrace(request.hasDrainGrace ? Duration(wire: request.drainGrace) : nil)
    guard availability == .drain || !request.hasDrainGrace else {
      throw WarrenError(
        .invalidArgument,
        "a grace was given for node \(request.id.quoted), which is not to drain; leave it out, or drain the node")
    }
    let own = try AuthorizedCall.ownNode()
    if let own {
      guard own.rawValue == request.id, request.labels.isEmpty, request.removedLabels.isEmpty, !request.hasUpgrading
      else {
        throw WarrenError(
          .permissionDenied, "node \(own) may drain itself only, and nothing else; ask as an administrator")
      }
    }
    let now = store.now()
    let deadline = now + grace
    let id = try await store.update { transaction in
      let stored = try transaction.view.findNode(request.id)
      var node = stored
      if let availability { try node.change(to: availability, deadline: deadline, byItself: own != nil) }
      // Activation cancels an unfinished drain, which would otherwise drain the node again after moving its volumes.
      let drain = transaction.view.unfinishedOperation(.drainNode, of: node.id.rawValue)
      if let drain, availability == .active, own == nil { try Operations.cancel(drain, in: &transaction) }
      if request.rebooting, !node.isRebooting { node.orderedRestart = OrderedRestart(.reboot, orderedAt: now) }
      if request.hasUpgrading, !node.isRebooting {
        node.orderedRestart = request.upgrading ? OrderedRestart(.upgrade, orderedAt: now) : nil
      }
      for key in request.removedLabels { node.labels[key] = nil }
      node.labels.merge(request.labels) { $1 }
      try LabelRules.validate(node.labels, of: "node")
      if node != stored { try transaction.put(node) }
      // At once, so that the client which waits for the drain sees these tasks stopping.
      try WriterGroup.moveAll(now: now, in: &transaction)
      return node.id
    }
    let view = store.view
    let node = try view.findNode(id.rawValue)
    let leaving = request.rebooting ? try RebootHandover.leavingTasks(of: node, now: now, in: view) : []
    return .with {
      $0.node = node.wire
      $0.leavingTasks = UInt32(clamping: leaving.count)
    }
  }
}

extension ClusterNode {
  /// - Throws: `permissionDenied` if the node tries to activate itself after an administrator has drained it.
  fileprivate mutating func change(to wanted: Availability, deadline: Timestamp, byItself: Bool) throws(WarrenError) {
    if byItself, availability == .drain, drainedByAdministrator {
      if wanted == .drain { return }
      throw WarrenError(
        .permissionDenied,
        "an administrator drained node \(id); it takes tasks again after 'warren node activate \(id)'")
    }
    availability = wanted
    drainDeadline = wanted == .drain ? deadline : nil
    drainedByAdministrator = wanted == .drain && !byItself
  }
}

extension ClusterNode.Availability {
  /// Returns nil if the request leaves the availability unchanged.
  fileprivate init?(requested: Warren_V1_Availability) throws(WarrenError) {
    switch requested {
    case .unspecified: return nil
    case .active: self = .active
    case .drain: self = .drain
    case .UNRECOGNIZED(let value):
      throw WarrenError(
        .invalidArgument,
        "availability \(value) is not known to this manager; its version is older; use active or drain")
    }
  }
}
