/// The settings of a running PostgreSQL server that a standby's node needs, to run one that follows it.
package struct PostgresServer: Codable, Equatable, Sendable {
  /// The server's data directory. A standby server can only follow a server with an equal one.
  package struct Directory: Codable, Equatable, Sendable {
    package var dataID: String
    /// The path below the top of the volume.
    var names: [String]
    var uid: UInt32
    var gid: UInt32
    /// PostgreSQL's major version.
    package var version: Int
  }

  package var directory: Directory
  package var image = ""
  package var imageDigest = ""
}
