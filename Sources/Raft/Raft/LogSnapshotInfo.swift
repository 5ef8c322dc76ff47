/// The metadata and size of a stored snapshot. The snapshot at index 0 has no data: it only records the configuration
/// that the log starts with.
package struct LogSnapshotInfo: Hashable, Sendable {
  /// The index and term of the last entry that the snapshot covers.
  package var index: LogIndex
  package var term: Term
  /// The membership as of `index`.
  package var configuration: ConfigurationState
  package var size: Int
  package var chunks: Int

  package init(index: LogIndex, term: Term, configuration: ConfigurationState, size: Int) {
    self.index = index
    self.term = term
    self.configuration = configuration
    self.size = size
    chunks = (size + Self.chunkSize - 1) / Self.chunkSize
  }

  /// The size of a chunk in bytes: small enough that writing one barely delays the next append.
  package static let chunkSize = 256 << 10

  package var metadata: SnapshotMetadata { SnapshotMetadata(index: index, term: term, configuration: configuration) }

  /// Returns the byte range of a chunk within the snapshot's data.
  package func range(ofChunk number: Int) -> Range<Int> {
    let start = min(number * Self.chunkSize, size)
    return start..<min(start + Self.chunkSize, size)
  }

  /// Validates a chunk before it is stored. `newest` is the index of the newest stored snapshot.
  /// - Throws: if the chunk's number or size is wrong for this snapshot, or if it would overwrite the newest snapshot.
  package func check(_ data: [UInt8], asChunk number: Int, newest: LogIndex) throws(LogWriteError) {
    guard index != newest, 0..<chunks ~= number, data.count == range(ofChunk: number).count else {
      throw .wrongChunk(number, of: index)
    }
  }
}
