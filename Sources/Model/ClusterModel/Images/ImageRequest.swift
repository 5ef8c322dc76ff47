/// Asks the node of a task to pull, ahead of an update, the image that the replacement task will use.
package struct ImageRequest: Hashable, Sendable {
  /// When the request was made. The time distinguishes a retry from an earlier request that failed.
  package var requestedAt: Timestamp
  package var revision: UInt64
  package var reference: String
  /// The digest to pull. Empty if the tag has not been resolved to a digest yet.
  package var digest = ""
  package var pullPolicy = ContainerOptions.PullPolicy.always

  package init(reference: String, revision: UInt64, at time: Timestamp) {
    self.reference = reference
    self.revision = revision
    requestedAt = time
  }
}

/// A node's request for an image that another node has.
package struct MissingImage: Hashable, Sendable {
  package var reference: String
  /// The required digest. Empty if the tag has not been resolved to a digest yet.
  package var digest = ""
  /// If the requesting node already has a different image under this name, that image's digest. Otherwise empty.
  package var ownDigest = ""
  /// Whether a copy that another node has pulled is meant. A node asks for one only if it cannot reach the registry.
  package var isPulled = false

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
