/// Asks a task's node to fetch the image of the task's successor.
package struct ImageRequest: Hashable, Sendable {
  /// Tells a retry from the request that failed.
  package var requestedAt: Timestamp
  package var revision: UInt64
  package var reference: String
  /// Empty while the tag is not pinned.
  package var digest = ""
  package var pullPolicy = ContainerOptions.PullPolicy.always

  package init(reference: String, revision: UInt64, at time: Timestamp) {
    self.reference = reference
    self.revision = revision
    requestedAt = time
  }
}

/// A node's answer to an `ImageRequest`.
package struct ImageFetch: Hashable, Sendable {
  package var request: ImageRequest
  /// Empty when the image is on the node.
  package var failure: String

  package init(_ request: ImageRequest, failure: String = "") {
    self.request = request
    self.failure = failure
  }
}
