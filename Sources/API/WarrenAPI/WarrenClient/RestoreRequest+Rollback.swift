package import ClusterModel
package import WarrenProto

extension RestoreRequest {
  /// A request to return a stack and its data to the copy that an update has kept.
  /// - Parameters:
  ///   - deploy: nil for the deploy with the latest copy.
  ///   - deploys: the stack's deploys, newest first.
  package init(rollingBack stack: String, to deploy: UInt64?, among deploys: [Warren_V1_StackDeploy]) throws {
    let latest = deploys.filter(\.hasCheckpoint).max { $0.checkpoint.takenAt.seconds < $1.checkpoint.takenAt.seconds }
    guard let from = deploys.first?.number, let target = deploy ?? latest?.number else {
      throw WarrenError(
        .failedPrecondition,
        "stack \(stack) has no copy of its data; only 'warren stack update' and --rehearse keep one, "
          + "for up to 7 days; see: warren backup snapshots")
    }
    self.init(.stack, name: stack)
    rollback = Rollback(from: from, to: target)
  }

  /// What every client asks before such a rollback.
  package var rollbackQuestion: String {
    "Stop stack \(name), return to deploy \(rollback?.to ?? 0), and give up all that it has written since that time?"
  }
}
