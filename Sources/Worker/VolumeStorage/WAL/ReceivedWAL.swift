import ClusterModel
import FileCopy
import Foundation
import Synchronization
import SystemPackage

/// The log that one connection to one running PostgreSQL server has delivered. It has no gap and no fork, because a
/// new connection always begins a new log. See docs/design/wal.md.
///
///     ID/segments      the only directory that the receiver can write to
///     ID/marks.json    its `WALMarks`
package final class ReceivedWAL: Sendable {
  /// The proof that a log continues a copy. It is stored in the replica's manifest.
  package struct Continuation: Codable, Equatable, Sendable {
    var id: String
    package var server: PostgresServer
    /// The segment that was being received before the copy was taken. The copy has all earlier log that it needs.
    var firstSegment: String
    /// A position that the same server reported after the copy was taken. The copy's pages may depend on all log up to
    /// here, so a shorter log must not be used.
    var leastEnd: WALPosition
  }

  private static let markWait = Duration.seconds(3)

  let id: String
  let server: PostgresServer
  private let path: String
  private let state: Mutex<WALMarks>

  package var segmentsPath: String { "\(path)/segments" }
  var marks: WALMarks { state.withLock { $0 } }
  package var hasBegun: Bool { marks.received > 0 }

  /// Opens a log, with the marks that were last saved.
  init(id: String, server: PostgresServer, in parent: String) {
    self.id = id
    self.server = server
    path = "\(parent)/\(id)"
    state = Mutex(WALMarks.decoded(fromFile: "\(path)/marks.json") ?? WALMarks())
  }

  /// - Parameter time: read before the server was asked for its position.
  package func note(serverAt position: WALPosition, askedAt time: NodeTime) {
    state.withLock { $0.add(.init(position: position, time: time)) }
  }

  package func note(received position: WALPosition) { state.withLock { $0.received = position } }

  /// Saves the marks, after the log that they describe is on the disk.
  package func save() async throws {
    let marks = marks
    try await BlockingExecutor.run {
      let directory = try openSegments()
      // pg_receivewal syncs each segment when it is complete.
      if let last = try WALSegment.all(in: directory).last, let file = try open(last, in: directory) {
        try withExtendedLifetime(file) { try VolumeDirectories.syncBlocking([file.path]) }
      }
      try replaceFile("\(path)/marks.json", with: JSONEncoder().encode(marks))
    }
  }

  func segments() throws -> [WALSegment] { try WALSegment.all(in: try openSegments()) }

  /// Waits for the proof that this log continues a copy; nil if the server does not answer any more.
  /// - Parameters:
  ///   - firstSegment: the last segment before the copy was taken.
  ///   - time: a moment after the copy was taken.
  func continuation(from firstSegment: String, ofCopyBefore time: NodeTime) async throws -> Continuation? {
    let deadline = NodeTime.now.uptime + Self.markWait
    while NodeTime.now.uptime < deadline {
      if let mark = marks.first(since: time), marks.received >= mark.position { break }
      try await Task.sleep(for: .milliseconds(50))
    }
    return marks.first(since: time).map {
      Continuation(id: id, server: server, firstSegment: firstSegment, leastEnd: $0.position)
    }
  }

  /// Deletes the part of the log that a new copy has made unnecessary. Blocks.
  func trim(to continuation: Continuation) throws {
    state.withLock { $0.removeMarks(before: continuation.leastEnd) }
    let directory = try openSegments()
    for segment in try WALSegment.all(in: directory) where segment.name < continuation.firstSegment {
      unlinkat(directory.descriptor, segment.fileName, 0)
    }
  }

  /// Links the segments that continue a copy into its `pg_wal`, in place of the copy's own. Blocks.
  func install(_ continuation: Continuation, in target: Inode) throws {
    let directory = try openSegments()
    for segment in WALSegment.run(from: continuation.firstSegment, in: try WALSegment.all(in: directory)) {
      guard let file = try open(segment, in: directory) else { break }
      unlinkat(target.descriptor, segment.name, 0)
      try withExtendedLifetime(file) {
        try Errno.check(linkat(AT_FDCWD, file.path, target.descriptor, segment.name, AT_SYMLINK_FOLLOW))
      }
    }
  }

  private func openSegments() throws -> Inode { try Inode(Glibc.open(segmentsPath, Inode.pathOnly | O_CLOEXEC)) }

  /// Checks the type again, because the receiver may have replaced the file since it was listed.
  private func open(_ segment: WALSegment, in directory: Inode) throws -> Inode? {
    try directory.entry(named: segment.fileName).flatMap { try FileStamp($0).type == S_IFREG ? $0 : nil }
  }
}
