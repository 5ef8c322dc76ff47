import ClusterModel
import FileCopy
import Glibc
import SystemPackage

/// A PostgreSQL server's main process on this node. A container writes all that is read here, so no link is followed.
/// All calls block. https://www.postgresql.org/docs/current/storage-file-layout.html
package struct Postmaster: Sendable {
  /// The official image keeps its data in `18/docker`, and owners often add a level.
  private static let mostDepth = 3
  private static let mostDirectories = 2000

  package let pid: Int32
  package let port: UInt16
  private let data: OriginalData
  private let dataID: String
  private let names: [String]
  /// `/proc/PID`. It stays with this process, even if another one gets its pid.
  private let process: Inode

  /// The path of the server's network namespace. Valid while this value exists.
  package var networkNamespace: String { "\(process.path)/ns/net" }

  /// Finds a server that accepts connections, and whose data directory is in `data`.
  /// - Parameter pids: the processes of the containers that write to the data.
  package static func find(in data: OriginalData, id: String, among pids: some Collection<Int32>) -> Postmaster? {
    var queue: [[String]] = [[]]
    var index = 0
    while index < min(queue.count, mostDirectories) {
      let names = queue[index]
      index += 1
      guard let directory = try? data.open().directory(at: names) else { continue }
      if let lines = try? directory.entry(named: "postmaster.pid")?.text(atMost: 8192) {
        let found = pids.lazy.compactMap { Postmaster($0, lockFile: lines, data, id, names, directory) }.first
        if let found { return found }
      } else if names.count < mostDepth {
        queue += ((try? directory.names()) ?? []).prefix(mostDirectories).map { names + [$0.text] }
      }
    }
    return nil
  }

  /// The lock file's lines are described in PostgreSQL's `pidfile.h`.
  private init?(
    _ pid: Int32, lockFile: String, _ data: OriginalData, _ dataID: String, _ names: [String], _ directory: Inode
  ) {
    let lines = lockFile.split(separator: "\n", omittingEmptySubsequences: false)
    guard lines.count > 3, let port = UInt16(lines[3]),
      let process = try? Inode(open("/proc/\(pid)", Inode.pathOnly | O_CLOEXEC)),
      Self.isSame("cwd", of: process, as: directory),
      let status = try? process.entry(named: "status")?.text(atMost: 8192),
      status.split(separator: "\n").first(where: { $0.hasPrefix("NSpid:") })?.split(separator: "\t").last == lines[0]
    else { return nil }
    self.pid = pid
    self.port = port
    self.data = data
    self.dataID = dataID
    self.names = names
    self.process = process
  }

  /// Describes the server as it is now.
  /// - Parameter isOnlyMember: whether its volume is the only one of the standby group.
  /// - Throws: `failedPrecondition` if the server has ended, or a copy of its directory could not replay its log.
  package func describe(isOnlyMember: Bool) throws -> PostgresServer {
    func require(_ condition: Bool, _ problem: String) throws {
      if !condition { throw WarrenError(.failedPrecondition, problem) }
    }
    let directory = try data.open().directory(at: names)
    try require(Self.isSame("cwd", of: process, as: directory), "the server has stopped; start it")
    let version = try directory.entry(named: "PG_VERSION")?.text(atMost: 16).prefix(while: \.isNumber)
    try require((version.flatMap { Int($0) } ?? 0) >= 10, "the server is older than PostgreSQL 10; upgrade it")
    let isInRecovery = try ["standby.signal", "recovery.signal", "recovery.conf"].contains {
      try directory.entry(named: $0) != nil
    }
    try require(!isInRecovery, "the server is in recovery; promote it, or remove 'wal' from its standby")
    for name in ["pg_wal", "base"] {
      let isInside = (try? directory.directory(at: [name])).map { Self.isSame("cwd/\(name)", of: process, as: $0) }
      try require(isInside == true, "the server's \(name) is a link or a mount; move it into the data directory")
    }
    try require(
      try directory.directory(at: ["pg_tblspc"]).names().isEmpty,
      "the server has tablespaces; move their tables into the data directory, or remove 'wal' from its standby")
    let owner = try FileStamp(directory)
    let program = try process.entry(named: "exe")?.linkTarget().text ?? ""
    let settings = try directory.names().filter { $0.text.hasSuffix(".conf") }.map {
      try FileStamp($0, in: directory)?.version.changed ?? 0
    }
    return PostgresServer(
      directory: .init(
        dataID: dataID, names: names, uid: owner.uid, gid: owner.gid, isAlone: try isOnlyMember && fillsVolume()),
      programs: FilePath(program).removingLastComponent().string, settingsVersion: settings.reduce(0, &+))
  }

  /// Whether the volume holds nothing else. Hidden files, such as psql's history, links and empty directories do not
  /// count.
  private func fillsVolume() throws -> Bool {
    var directory = try data.open()
    for next in names {
      for name in try directory.names() where name.text != next {
        guard let entry = try directory.entry(name) else { continue }
        let isData =
          switch try FileStamp(entry).type {
          case S_IFLNK: false
          case S_IFDIR: try !entry.names().isEmpty
          default: !name.text.hasPrefix(".")
          }
        if isData { return false }
      }
      directory = try directory.directory(at: [next])
    }
    return true
  }

  private static func isSame(_ path: String, of process: Inode, as directory: Inode) -> Bool {
    guard let seen = try? Inode(openat(process.descriptor, path, Inode.pathOnly | O_CLOEXEC)) else { return false }
    return (try? FileStamp(seen).version.identity == FileStamp(directory).version.identity) == true
  }
}
