package enum FrameError: Error, Hashable {
  case tooLarge
  case malformed
  /// Well-formed, but of a kind that this version does not know.
  case unknown
  /// A number or a count exceeds `FrameLimits`.
  case beyondLimits
}

/// The limits on a frame and its fields.
package enum FrameLimits {
  /// The limit on a whole frame in bytes, several times the largest append that a leader sends.
  package static let frame = 16 << 20
  /// The limit on a frame's protobuf part, in bytes.
  package static let head = 2 << 20
  /// The maximum size in bytes of a frame that arrives before the handshake is complete.
  package static let hello = 1024
  package static let entries = 1 << 17
  package static let context = 4096
  /// The limit on each member list in a snapshot's configuration.
  package static let members = 1024
  package static let chunk = 8 << 20
  package static let snapshot = 1 << 40
  /// The upper limit for terms, indexes and member IDs, far above any real value.
  package static let number: UInt64 = 1 << 62
}
