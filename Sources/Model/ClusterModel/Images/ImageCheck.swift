/// The registry's last answer about the image of one service, and what Warren has done about it.
package struct ImageCheck: Hashable, Sendable {
  package enum State: UInt8, Sendable {
    case current = 1
    /// The tag now points to a different image.
    case outdated
    /// The tag is unchanged, but a newer tag of the same major version exists.
    case newerTag
    case unknown
    /// The service follows no tag of a registry.
    case untracked
  }

  package struct Failure: Hashable, Sendable {
    package var at: Timestamp
    package var reason: String
    /// The new image has run on the live data.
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
  /// When `tagDigest` was first seen. Nil unless it differs from the running image on the service's platform.
  package var newSince: Timestamp?
  package var newerTag = ""
  package var newerMajorTag = ""
  /// Whether the tag's version was compared with the registry's other tags.
  package var hasComparedTags = false
  /// Why the service follows no tag.
  package var note = ""
  /// Whether the service's loaded image may be a copy of a registry's image. Only its owner can confirm that.
  package var mayFollow = false
  /// Why the tag could not be resolved. The digest and the tags then come from the last good answer.
  package var problem = ""
  /// Why the repository's tags could not be listed.
  package var tagProblem = ""
  package var failingSince: Timestamp?
  /// The digest and the tags that `notify` has reported.
  package var announced: [String] = []
  package var announcedAt: Timestamp?
  /// When the service's schedule was last due, or first seen.
  package var scheduledAt: Timestamp?
  /// The digests that updates tried or replaced. Scheduled updates skip them, so they never undo a rollback or update.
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
