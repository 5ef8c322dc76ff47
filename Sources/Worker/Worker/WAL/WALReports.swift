import ClusterModel
import VolumeStorage

/// The end of the log of a standby's tree, and the data directory that it is from.
struct StandbyTail: Codable, Sendable {
  var directory: PostgresServer.Directory
  var tail: WALTail
}

/// The report that the standby's node sends to the primary's, twice a second.
struct StandbyReport: Codable, Sendable {
  var epoch: UInt64
  /// False while a server has the tree, or is about to.
  var takesCopies: Bool
  /// Whether a server could start on a new copy.
  var wantsBase = false
  /// Whether commits may wait for its server: that has streamed, and is not about to stop.
  var counts = false
  /// The state that the node has stored.
  var commits: CommitState?
  /// The `settingsVersion` that its server has; nil without a server.
  var settingsVersion: Int?
  /// Asks for `PrimaryReport.history`.
  var tail: StandbyTail?
}

/// The answer to a `StandbyReport`.
struct PrimaryReport: Codable, Sendable {
  enum State: Codable, Equatable, Sendable {
    /// No server runs on the data.
    case absent
    /// The server is starting, stopping or frozen.
    case busy
    case serving(PostgresServer)
    /// No standby server can follow it. The cause and the cure; empty if that is no fault.
    case refusing(String)
  }

  var state: State
  var generation: UInt64 = 0
  var isFenced = false
  var writers = WriterHealth.starting
  var history: WALTail.History?
  /// How far the open stream has been replayed.
  var position: WALPosition?
  /// The age of the newest moment up to which the standby has flushed, or replayed, all commits.
  var flushLag: Duration?
  var replayLag: Duration?
  /// The state that the standby's node is to store.
  var commits: CommitState?
  var waits = false
  var settingsVersion = 0
  /// Set if the standby's server has another version.
  var settings: [DataFile]?

  var server: PostgresServer? { if case .serving(let server) = state { server } else { nil } }

  /// The age of the newest moment up to which the standby's tree has all commits. Nil if this answer does not show
  /// that, or if a new server has not replayed up to the primary yet.
  func lag(of standby: ReplicaServer) -> Duration? {
    if state == .absent { return standby.hasStreamed && history == .same ? .zero : nil }
    guard server?.directory == standby.primary.directory else { return nil }
    return standby.hasStreamed || replayLag != nil ? flushLag : nil
  }
}

/// Why a standby server does not stream.
struct WALProblem: Error, Equatable {
  /// The cause and the cure. It quotes no other program.
  var text: String
  /// The server's own message about the problem.
  var detail = ""

  static let starting = WALProblem(text: "its standby server is starting")
}
