import ClusterModel

/// The cause of an error about a copy that does not fit on the disk.
package struct LackOfRoom: Error, CustomStringConvertible {
  /// How much more space the copy needs.
  package let bytes: Int64

  package var description: String { "\(ByteCount.text(bytes)) are missing" }
}
