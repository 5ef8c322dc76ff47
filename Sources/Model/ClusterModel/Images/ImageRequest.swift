/// Asks a task's node to pull the image of the task's replacement in advance.
package struct ImageRequest: Hashable, Sendable {
  /// When the request was made. The time distinguishes a retry from an earlier request that failed.
  package var requestedAt: Timestamp
  package var revision: UInt64
  package var reference: String
  /// The digest to fetch; empty while the tag is not pinned.
  package var digest = ""
  package var pullPolicy = ContainerOptions.PullPolicy.always

  package init(reference: String, revision: UInt64, at time: Timestamp) {
    self.reference = reference
    self.revision = revision
    requestedAt = time
  }
}

/// A node's request for an image that another node has loaded from an archive.
package struct MissingImage: Hashable, Sendable {
  package var reference: String
  /// The required digest; empty while the tag is not pinned.
  package var digest = ""
  /// The digest of a different image that the node has loaded under this name; empty if it has none.
  package var ownDigest = ""

  package init(reference: String, digest: String = "", ownDigest: String = "") {
    self.reference = reference
    self.digest = digest
    self.ownDigest = ownDigest
  }
}

/// A node's answer to an `ImageRequest`.
package struct ImageFetch: Hashable, Sendable {
  package var request: ImageRequest
  /// Why the pull failed. Empty if the image is on the node.
  package var failure: String

  package init(_ request: ImageRequest, failure: String = "") {
    self.request = request
    self.failure = failure
  }
}
