import ClusterModel
import GRDB
import Glibc
package import Raft

/// The initial content of the log of a new Raft group: one snapshot, which holds the state of the previous group.
package struct LogBeginning: Sendable {
  package var identity: LogIdentity
  package var state: [UInt8]
  /// The snapshot's last index. The new log starts at the next index.
  package var index: LogIndex
  /// The snapshot's term. The new group's elections use higher terms.
  package var term: Term

  package init(identity: LogIdentity, state: [UInt8], index: LogIndex, term: Term) {
    self.identity = identity
    self.state = state
    self.index = index
    self.term = term
  }

  /// Builds a complete, synced database with this content in `location.unfinished`.
  func build(_ location: LogLocation) throws(WarrenError) {
    let info = LogSnapshotInfo(index: index, term: term, configuration: identity.alone, size: state.count)
    try location.translating {
      try LogSchema.build(in: location.unfinished, identity: identity, snapshot: info) { database in
        for number in 0..<info.chunks {
          try info.insertChunk(number, Array(state[info.range(ofChunk: number)]), into: database)
        }
        try HardState(term: term, vote: .none, commit: index).insert(into: database)
      }
    }
  }
}

extension LogDatabase {
  /// Creates a log that starts with `beginning`. A crash leaves either no log or a complete one.
  /// - Throws: `.alreadyExists` if there is a log; `.resourceExhausted` if the disk is full.
  package static func found(_ beginning: LogBeginning, dataDirectory: String) throws {
    let location = LogLocation(dataDirectory: dataDirectory)
    let lock = try location.lock()
    defer { lock.release() }
    if exists(dataDirectory: dataDirectory) {
      throw WarrenError(.alreadyExists, "\(location.directory) already holds a cluster's log")
    }
    try beginning.build(location)
    try FileSystem.rename(location.unfinished, to: location.directory)
    try FileSystem.sync(dataDirectory)
  }

  /// Moves an obsolete log to `raft.given-up-N`. Does nothing if the data directory has no log.
  /// - Throws: `.failedPrecondition` while the log is in use.
  package static func giveUp(dataDirectory: String) throws {
    let location = LogLocation(dataDirectory: dataDirectory)
    guard FileSystem.exists(location.directory) else { return }
    let lock = try location.lock()
    defer { lock.release() }
    var number = 1
    while FileSystem.exists("\(location.directory).given-up-\(number)") { number += 1 }
    try FileSystem.rename(location.directory, to: "\(location.directory).given-up-\(number)")
    try FileSystem.sync(dataDirectory)
  }
}

extension LogRecovery {
  /// The intact part of a log.
  package struct Content: Sendable {
    package var report: Report
    package var snapshot: (index: LogIndex, data: [UInt8])?
    /// The intact entries after the snapshot. The most recent entries may be uncommitted.
    package var entries: [Entry]
    /// The term of the last entry. To choose among several managers' logs, compare this first and then the length: the
    /// most up-to-date log has every committed entry (Raft paper, 5.4.1).
    package var lastTerm: Term
    /// The highest term that the log's member has seen.
    package var term: Term
  }

  /// Reads the intact part of the log without changing it.
  /// - Throws: as `inspect`.
  package func read() throws -> Content {
    let lock = try location.lock()
    defer { lock.release() }
    return try content()
  }

  /// Starts a new Raft group on the last surviving manager. `beginning` derives the new log from the old log's content.
  /// The old files are kept. After a crash, the old log is either unchanged or fails to open; in both cases this method
  /// can be called again.
  /// - Returns: the directory that now holds the old files.
  /// - Throws: `.failedPrecondition` while the log is in use; `.dataLoss` if even the start of the log is unreadable.
  package func refound(_ beginning: (Content) throws -> LogBeginning) throws -> String {
    let lock = try location.lock()
    defer { lock.release() }
    let new = try beginning(try content())
    try new.build(location)
    return try replace()
  }

  private func content() throws -> Content {
    let (report, snapshot, entries, hardState) = try salvage()
    let data = snapshot.info.index == 0 ? nil : (index: snapshot.info.index, data: snapshot.chunks.flatMap { $0 })
    let lastTerm = entries.last?.term ?? snapshot.info.term
    return Content(
      report: report, snapshot: data, entries: entries, lastTerm: lastTerm, term: max(hardState.term, lastTerm))
  }
}
