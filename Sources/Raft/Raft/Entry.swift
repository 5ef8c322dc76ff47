/// One entry of the replicated log.
package struct Entry: Hashable, Sendable {
  package enum Kind: UInt8, Sendable {
    /// A command for the state machine. Its data is empty in the no-op entry that a new leader appends.
    case command = 1
    /// A `ConfigurationChange` with one step and no transition: the older form (`EntryConfChange` in etcd-io/raft).
    case singleChange = 2
    /// A `ConfigurationChange` with any number of steps and any transition.
    case configurationChange = 3
  }

  package var term: Term
  package var index: LogIndex
  package var kind: Kind
  /// The payload. Copies of the entry share this buffer, so the Raft core never copies the bytes.
  package var data: [UInt8]

  package init(term: Term = 0, index: LogIndex = 0, kind: Kind = .command, data: [UInt8] = []) {
    self.term = term
    self.index = index
    self.kind = kind
    self.data = data
  }

  package var position: LogPosition { LogPosition(term: term, index: index) }

  /// The entry's approximate size on the wire, in bytes. Size limits are applied to this value.
  package var size: Int {
    4 + Self.varintSize(term) + Self.varintSize(index)
      + (data.isEmpty ? 0 : 1 + Self.varintSize(UInt64(data.count)) + data.count)
  }

  private static func varintSize(_ value: UInt64) -> Int { max(1, (64 - value.leadingZeroBitCount + 6) / 7) }
}

extension Collection<Entry> {
  package var totalSize: Int { reduce(0) { $0 + $1.size } }
  /// The total size of the payloads in bytes, without the entries' headers.
  package var payloadSize: Int { reduce(0) { $0 + $1.data.count } }

  /// Returns the longest prefix that fits into `limit` bytes, but at least one entry.
  func limited(to limit: Int) -> SubSequence {
    guard var size = first?.size else { return self[...] }
    var end = index(after: startIndex)
    while end != endIndex {
      size += self[end].size
      if size > limit { break }
      end = index(after: end)
    }
    return self[..<end]
  }
}
