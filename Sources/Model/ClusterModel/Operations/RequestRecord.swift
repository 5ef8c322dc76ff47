/// The outcome of a request that carried an id. It is kept so that a retry gets the same answer, and is not executed
/// again.
package struct RequestRecord: Hashable, Sendable, Identifiable {
  package var id: Identifier<RequestRecord>
  package var meta = Meta()
  package var method: String
  /// The object the request made or changed.
  package var objectID: String
  /// How many replicas a service had before the request changed it.
  package var previousReplicas: Int?
  package var unknown = UnknownFields()

  package init(id: Identifier<RequestRecord>, method: String, objectID: String) {
    self.id = id
    self.method = method
    self.objectID = objectID
  }
}

package func newRequestID() -> String { RequestRecord.ID.random().rawValue }
