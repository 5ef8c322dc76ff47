package import WarrenProto

extension Warren_V1_Service {
  /// The service's revisions, including the current one, newest first.
  package var history: [Warren_V1_ServiceRevision] {
    let current = Warren_V1_ServiceRevision.with {
      $0.number = revision
      $0.task = spec.task
      $0.madeAt = hasRollout ? rollout.startedAt : meta.createdAt
    }
    return (revisions + [current]).sorted { $0.number > $1.number }
  }
}
