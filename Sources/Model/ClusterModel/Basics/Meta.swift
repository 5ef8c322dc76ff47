/// The encoded fields that a newer version of Warren wrote into an object, and that this version does not know. They
/// are written back unchanged, so that managers of different versions can share one cluster.
package struct UnknownFields: Hashable, Sendable {
  package var bytes: [UInt8]
  package init(_ bytes: [UInt8] = []) { self.bytes = bytes }
}

/// The metadata of every stored object.
package struct Meta: Hashable, Sendable {
  /// The index of the log entry that last changed the object; 0 before it is stored. A write carries the version that
  /// was read, and fails with a conflict if the object has changed since.
  package var version: UInt64
  package var createdAt: Timestamp
  package var updatedAt: Timestamp

  package init(version: UInt64 = 0, createdAt: Timestamp = .epoch, updatedAt: Timestamp = .epoch) {
    self.version = version
    self.createdAt = createdAt
    self.updatedAt = updatedAt
  }
}
