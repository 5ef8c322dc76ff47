/// A guarded update of a stack: Warren backs up the data, tries the update on a test copy, and rolls back on failure.
package struct StackUpdate: Hashable, Sendable {
  package enum Source: UInt8, Sendable {
    /// Updates to the images that the services' tags point to now.
    case tags = 1
    /// Applies a changed Compose file from the client. This takes two operations. The first tries the change on a test
    /// copy. The client's deploy then starts the second, which begins at the stage `deploying`.
    case file
  }

  package enum Stage: UInt8, Sendable {
    /// Pulling images, backing up data and trying the update on a test copy. The live stack is unchanged.
    case preparing = 1
    case deploying
    case rollingBack
  }

  package struct Change: Hashable, Sendable {
    package var service: String
    package var image: String
    package var oldDigest: String
    /// The new image's digest. Empty for an image that is in no registry.
    package var newDigest: String
    /// The revision that the deploy gave the service.
    package var revision: UInt64 = 0
    /// The non-ephemeral TCP ports that the service listened on before the deploy.
    package var ports: [UInt16] = []

    package init(service: String, image: String, from oldDigest: String, to newDigest: String) {
      self.service = service
      self.image = image
      self.oldDigest = oldDigest
      self.newDigest = newDigest
    }
  }

  package var source: Source
  package var stage = Stage.preparing
  /// The services to update. Empty for all.
  package var services: [String] = []
  package var rehearses = true
  /// The volumes and paths that this update does not copy, as the user named them.
  package var uncopied: [String] = []
  /// The caller that started the update, in the format of `AuditRecord.caller`.
  package var caller = ""
  /// The image changes. They are stored before the pull, so that every step and every leader uses the same digests.
  package var changes: [Change] = []
  /// The services that were up before the deploy. They must be up afterwards, even if the update does not change them.
  package var serving: [String] = []
  /// How long the stack's test copy took to start in the rehearsal. Nil without a rehearsal.
  package var startTime: Duration?
  package var backupDestination = ""
  package var backupTime: Timestamp?
  /// The number of the stack's deploy before this update, which a rollback returns to. 0 if there was none.
  package var previousDeploy: UInt64 = 0
  /// How a new container failed. Empty if the update did not fail because of the new images. This text is sent in
  /// alerts, so it never quotes a container's output.
  package var fault = ""
  /// The last output of the failed container, or of its health check.
  package var lastLines: [String] = []
  /// Whether a registry, a backup destination or the leader failed before the deploy, so that a retry may succeed.
  package var hadOutage = false

  package init(_ source: Source) { self.source = source }
}

extension ClusterOperation {
  /// The stack update, if it has changed the live stack and has not succeeded. The backup taken before it must be kept.
  package var unprovenUpdate: StackUpdate? { state == .succeeded || update?.stage == .preparing ? nil : update }
}
