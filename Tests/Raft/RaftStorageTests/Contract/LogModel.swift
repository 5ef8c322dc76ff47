import Raft

/// A reference model of the content that a `LogStorage` should have.
struct LogModel: Equatable {
  var hardState = HardState()
  var snapshotIndex: LogIndex = 0
  var snapshotData: [UInt8]?
  /// The entries by index, including compacted ones, which `entries` leaves out.
  var log: [LogIndex: Entry] = [:]

  var entries: [Entry] { log.values.filter { $0.index > snapshotIndex }.sorted { $0.index < $1.index } }
  var lastIndex: LogIndex { entries.last?.index ?? snapshotIndex }

  mutating func take(_ entry: Entry) {
    log = log.filter { $0.key < entry.index }
    log[entry.index] = entry
  }

  mutating func take(_ write: LogWrite) {
    if let state = write.hardState {
      hardState = HardState(term: state.term, vote: state.vote, commit: max(state.commit, hardState.commit))
    }
    for entry in write.entries { take(entry) }
  }

  /// Returns every state that a crash during the batch may leave: one for each prefix of its hard states and entries.
  func stages(of batch: [LogWrite]) -> [LogModel] {
    var model = self
    var stages = [model]
    for write in batch {
      if write.hardState != nil {
        model.take(LogWrite(hardState: write.hardState))
        stages.append(model)
      }
      for entry in write.entries {
        model.take(entry)
        stages.append(model)
      }
    }
    return stages
  }

  /// Reads a storage's content, as a starting member would.
  init(reading storage: any LogStorage) throws {
    hardState = storage.hardState
    snapshotIndex = storage.snapshot.index
    snapshotData = try storage.readSnapshot()?.data
    for entry in try storage.readEntries(after: snapshotIndex, byteLimit: .max) { log[entry.index] = entry }
  }

  init() {}

  /// Compares two models. Pass `withCommit: false` after a crash, which may leave an older commit index.
  func equals(_ other: LogModel, withCommit: Bool = true) -> Bool {
    (hardState.term, hardState.vote) == (other.hardState.term, other.hardState.vote)
      && (!withCommit || hardState.commit == other.hardState.commit)
      && snapshotIndex == other.snapshotIndex && snapshotData == other.snapshotData && entries == other.entries
  }
}
