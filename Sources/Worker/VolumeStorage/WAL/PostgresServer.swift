/// What the standby's node has to know about a running PostgreSQL server, to receive its log and to replay it.
package struct PostgresServer: Codable, Equatable, Sendable {
  /// The server's data directory.
  package struct Directory: Codable, Equatable, Sendable {
    package var dataID: String
    /// The path below the top of the volume.
    var names: [String]
    package var uid: UInt32
    package var gid: UInt32
    /// Whether the standby group holds nothing else, so that the log brings all of it up to date.
    package var isAlone: Bool
  }

  package var directory: Directory
  package var image = ""
  package var imageDigest = ""
  /// The directory of `postgres` in the image. Debian has the other programs there too, but not in `PATH`.
  package var programs: String
  /// Changes with the configuration files in the data directory, which are not in the log.
  package var settingsVersion = 0
  /// The limits of the server's service.
  package var memoryBytes: Int64 = 0
  package var nanoCPUs: Int64 = 0
}
