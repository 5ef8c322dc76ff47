import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// A PostgreSQL server's main process on this node. A container writes all that is read here, so no link is followed.
/// All calls block.
package struct Postmaster: Sendable {
  package enum Status: String, Sendable {
    case starting, stopping, ready, standby
  }

  /// The official image keeps its data in `18/docker`, and owners often add a level.
  private static let mostDepth = 3
  private static let mostDirectories = 2000

  package let pid: Int32
  package let port: UInt16
  /// At the time when the process was found.
  package let status: Status
  /// The data directory, as the server sees it.
  package let data: PostgresData
  /// `/proc/PID`. It stays with this process, even if another one gets its pid.
  private let process: Inode

  /// The path of the server's network namespace. Valid while this value exists.
  package var networkNamespace: String { "\(process.path)/ns/net" }

  package static func find(among pids: some Collection<Int32>) -> Postmaster? {
    for pid in pids.sorted() { if let postmaster = Postmaster(pid) { return postmaster } }
    return nil
  }

  /// Whether the process runs PostgreSQL's server program.
  package static func isPostgres(_ pid: Int32) -> Bool {
    (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(pid)/exe"))?.hasSuffix("/postgres") == true
  }

  /// The lock file's lines are described in PostgreSQL's `pidfile.h`.
  package init?(_ pid: Int32) {
    guard let process = try? Inode(open("/proc/\(pid)", Inode.pathOnly | O_CLOEXEC)),
      Self.isPostgres(pid),
      let directory = try? Inode(openat(process.descriptor, "cwd", Inode.pathOnly | O_CLOEXEC)),
      let lockFile = try? directory.entry(named: "postmaster.pid")?.text(atMost: 8192),
      let status = try? process.entry(named: "status")?.text(atMost: 8192)
    else { return nil }
    let lines = lockFile.split(separator: "\n", omittingEmptySubsequences: false)
    guard lines.count > 3, let port = UInt16(lines[3]),
      status.split(separator: "\n").first(where: { $0.hasPrefix("NSpid:") })?.split(separator: "\t").last == lines[0]
    else { return nil }
    self.pid = pid
    self.port = port
    self.process = process
    // Servers before version 10 write no status.
    self.status = lines.count > 7 ? Status(rawValue: String(lines[7].prefix { $0 != " " })) ?? .starting : .ready
    data = PostgresData(directory: directory)
  }

  package func send(_ signal: Int32) { if (try? process.entry(named: "status")) != nil { kill(pid, signal) } }

  /// Describes the server's directory, if that is in `volume`.
  /// - Parameter isOnlyMember: whether the volume is the only one of its standby group.
  /// - Throws: `failedPrecondition` if a standby server could not follow this one.
  package func describe(in volume: OriginalData, id: String, isOnlyMember: Bool) throws -> PostgresServer? {
    func require(_ condition: Bool, _ problem: String) throws {
      if !condition { throw WarrenError(.failedPrecondition, problem) }
    }
    guard let names = try path(in: volume) else { return nil }
    let own = try PostgresData(names, in: volume)
    let version = try own.version()
    try require(version >= 13, "the server is older than PostgreSQL 13; upgrade it, or set 'wal: false'")
    try require(
      try isOnlyMember && PostgresData.fills(volume, at: names),
      "other data shares its standby; give the server one writable volume for itself, or set 'wal: false'")
    let isInRecovery = try ["standby.signal", "recovery.signal"].contains { try own.directory.entry(named: $0) != nil }
    try require(!isInRecovery, "the server is in recovery; promote it, or set 'wal: false'")
    for name in ["pg_wal", "base"] {
      let isInside = try own.directory.entry(named: name).map { try FileStamp($0).type == S_IFDIR } == true
      try require(
        try isInside && sees(name, of: own),
        "the server's \(name) is a link or a mount; move it into the data directory")
    }
    try require(
      try own.directory.directory(at: ["pg_tblspc"]).names().isEmpty,
      "the server has tablespaces; move their tables into the data directory, or set 'wal: false'")
    let owner = try FileStamp(own.directory)
    return PostgresServer(directory: .init(dataID: id, names: names, uid: owner.uid, gid: owner.gid, version: version))
  }

  /// Adds Warren's line to the server's `postgresql.conf`, unless that is a mount. The line comes first, so that each
  /// of the owner's settings wins.
  package func includeSettings(in own: PostgresData) throws {
    let name = "postgresql.conf"
    guard try sees(name, of: own), let text = try own.contents(of: name),
      !text.contains(PostgresSettings.primaryLine.utf8)
    else { return }
    try own.replace(name, with: Array(PostgresSettings.primaryLine.utf8) + text)
    send(SIGHUP)
  }

  /// Whether the entry exists, and nothing is mounted over it in the container.
  private func sees(_ name: String, of own: PostgresData) throws -> Bool {
    let identities = try [data, own].map { try FileStamp(RawPath(name.utf8), in: $0.directory)?.version.identity }
    return identities[0] != nil && identities[0] == identities[1]
  }

  private func path(in volume: OriginalData) throws -> [String]? {
    let wanted = try FileStamp(data.directory).version.identity
    let top = try volume.open()
    var queue: [[String]] = [[]]
    var index = 0
    while index < min(queue.count, Self.mostDirectories) {
      let names = queue[index]
      index += 1
      guard let directory = try? top.directory(at: names), try FileStamp(directory).type == S_IFDIR else { continue }
      if try FileStamp(directory).version.identity == wanted { return names }
      guard names.count < Self.mostDepth, try directory.entry(named: "PG_VERSION") == nil else { continue }
      queue += try directory.names().prefix(Self.mostDirectories).map { names + [$0.text] }
    }
    return nil
  }
}
