/// The result of the last registry check for one service's image, and the action that Warren has taken since.
package struct ImageCheck: Hashable, Sendable {
  package enum State: UInt8, Sendable {
    case current = 1
    /// The tag now points to a different image.
    case outdated
    /// The tag is unchanged, but a newer tag of the same major version exists.
    case newerTag
    case unknown
    /// The service's image does not track a tag in a registry.
    case untracked
  }

  package struct Failure: Hashable, Sendable {
    package var at: Timestamp
    package var reason: String
    /// Whether the new image was deployed, and so has run on the live data.
    package var wasDeployed: Bool

    package init(at: Timestamp, reason: String, wasDeployed: Bool) {
      self.at = at
      self.reason = reason
      self.wasDeployed = wasDeployed
    }
  }

  package var service: String
  package var image: String
  package var checkedAt = Timestamp.epoch
  package var runningDigest = ""
  package var tagDigest = ""
  /// When `tagDigest` was first seen. Nil if the tag still points to the running image for the service's platform.
  package var newSince: Timestamp?
  package var newerTag = ""
  package var newerMajorTag = ""
  /// Whether the check searched the registry's other tags for a newer version.
  package var hasComparedTags = false
  /// Why the service's image does not track a tag in a registry.
  package var note = ""
  /// Whether the image was loaded from an archive and may also exist in a registry. Warren tracks the registry's tag
  /// only after the user confirms that it is the same image.
  package var mayFollow = false
  /// Why the tag could not be resolved. If set, the digest and tag fields still come from the last successful check.
  package var problem = ""
  /// Why the repository's tags could not be listed.
  package var tagProblem = ""
  package var failingSince: Timestamp?
  /// The new digest and tags that have already been announced to the user under the `notify` policy.
  package var announced: [String] = []
  package var announcedAt: Timestamp?
  /// When the last scheduled update was due. Before the first such update, when the leader first saw the schedule.
  package var scheduledAt: Timestamp?
  /// When the schedule first passed over a new image because it was too new, or the service could not be updated. Nil
  /// once an update has started, or there is nothing to update to.
  package var postponedSince: Timestamp?
  /// The digests that earlier updates tried or replaced. Scheduled updates skip these, so that they never undo a
  /// rollback or a later update.
  package var triedDigests: [String] = []
  /// Why the last update to `tagDigest` failed.
  package var failure: Failure?

  package init(service: String, image: String) {
    self.service = service
    self.image = image
  }

  package var state: State {
    if !problem.isEmpty { return .unknown }
    if newSince != nil { return .outdated }
    if !newerTag.isEmpty { return .newerTag }
    if !tagProblem.isEmpty { return .unknown }
    return note.isEmpty ? .current : .untracked
  }
}
