/// A change of a stack that is backed up and rehearsed first, and rolled back if it fails.
package struct StackUpdate: Hashable, Sendable {
  package enum Source: UInt8, Sendable {
    /// Updates to the images that the services' tags point to now.
    case tags = 1
    /// Updates to a client's Compose file. One operation rehearses the change. The client's deploy then starts a second
    /// operation, which begins at the stage `deploying`.
    case file
  }

  package enum Stage: UInt8, Sendable {
    /// The pull, the backup and the rehearsal. The stack is unchanged.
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
    /// The fixed TCP ports that the service listened on before the deploy.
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
  /// The deploy that a rollback returns to. 0 if the stack was not deployed.
  package var previousDeploy: UInt64 = 0
  /// How a new container failed; empty if the images are not at fault. This text is sent in alerts, so it never quotes
  /// a container's output.
  package var fault = ""
  /// The last output of the failed container, or of its health check.
  package var lastLines: [String] = []

  package init(_ source: Source) { self.source = source }
}

extension ClusterOperation {
  /// The stack update, if it has run new containers on the live data without succeeding. Its backup may then be needed.
  package var unprovenUpdate: StackUpdate? { state == .succeeded || update?.stage == .preparing ? nil : update }
}
