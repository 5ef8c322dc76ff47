import ClusterModel
import ClusterStore
import ManagerCore

extension Deploy {
  /// Refuses a stack's first deploy while a node reports that its takeover from Docker has not finished. Its volumes
  /// are then empty or incomplete. Once the stack has services, the takeover has copied all of its data.
  func requireNoUnfinishedTakeover(in view: StoreView) throws(WarrenError) {
    guard let stack, let node = view.nodes.first(where: { $0.faults?.unfinishedTakeovers.contains(stack) == true }),
      view.services(ofStack: stack).isEmpty
    else { return }
    // The takeover itself deploys from that node. Every other client there is refused by the takeover's record.
    if isByAdministrator, localNode == node.id || intent?.wire.ignoreDocker == true { return }
    throw WarrenError(
      .failedPrecondition,
      "the takeover of \(stack) from Docker on node \(node.id) has not finished, and its volumes may be incomplete; "
        + "nothing was changed; there, run the takeover again, which resumes it, or go back with "
        + "'warren takeover --undo \(stack)'; an administrator can deploy all the same with --ignore-docker")
  }
}
