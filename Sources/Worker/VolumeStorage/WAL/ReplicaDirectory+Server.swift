package import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// A standby server in a replica's manifest. While there is one, the tree `incoming` belongs to it.
package struct ReplicaServer: Codable, Equatable, Sendable {
  /// The primary as it was last seen with this data directory. The standby server runs its image.
  package var primary: PostgresServer
  package var contents: ReplicaContents
  /// Whether the server has caught up once. Only then is its tree the replica's copy.
  package var hasStreamed = false
  package var commits: CommitState?
}

/// The tree of a standby server. The caller removes the server's container before it ends the server. See
/// docs/design/wal.md.
extension ReplicaDirectory {
  private var carriedPath: String { "\(path)/carried" }
  private var arrivingPath: String { "\(path)/carried.new" }

  package var server: ReplicaServer? { manifest.server }
  package var hasCopy: Bool { manifest.copy != nil }

  /// The copy from which a server could start, and its time. A former server's tree may be unable to follow.
  package var base: (contents: ReplicaContents, time: NodeTime)? {
    guard let copy = manifest.copy, copy.trees.contains(.incoming), copy.hasStreamed != true else { return nil }
    return (copy.contents, copy.confirmedAt)
  }

  /// Whether `removeSecondTree` would leave the server's tree alone.
  package var keepsServerWithoutSecondTree: Bool { server?.hasStreamed == true && manifest.sound?.wayBack == nil }

  /// Blocks.
  package var hasRoomForLog: Bool { (try? CopyRoom(in: path).requireReserve()) != nil }

  /// The data directory in `incoming`. Blocks.
  package func data(at place: PostgresServer.Directory) throws -> PostgresData {
    try PostgresData(place, in: try tree(of: place))
  }

  /// The path to mount in the server's container. Fails if it leads through a link. Blocks.
  package func mountSource(of place: PostgresServer.Directory, subpath: String) throws -> String {
    let tree = try tree(of: place)
    let names = subpath.split(separator: "/").map(String.init)
    _ = try tree.open().directory(at: names)
    return ([tree.path] + names).joined(separator: "/")
  }

  /// The data directory that this node had as the primary, if its server has shut down there. Blocks.
  package func data(at place: PostgresServer.Directory, in seed: ReplicaSeed) throws -> PostgresData? {
    try sources(of: seed).compactMap { try? PostgresData(place, in: OriginalData(ownPath: $0, name: $0)) }
      .first { $0.isShutDown }
  }

  /// Gives `incoming` to a server. The second tree keeps the copy, or a better one, until the server has streamed.
  /// - Parameter seed: the data that fills `incoming` first, in a replica without a copy.
  package func beginServer(following primary: PostgresServer, as contents: ReplicaContents, seed: ReplicaSeed? = nil)
    async throws
  {
    let id = primary.directory.dataID
    _ = try await begin(epoch: contents.epoch, keepsCopy: true, now: .now)
    var manifest = manifest
    manifest.token = nil
    manifest.dropIncoming()
    try await save(manifest)
    if let seed {
      try await prune(.incoming, keeping: [])
      try Self.makeDirectory(try directory(of: id, in: .incoming))
      guard try await fill(try directory(of: id, in: .incoming), from: seed) else { throw Errno.noSpace }
    }
    try await directories.discard(carriedPath)
    try await BlockingExecutor.run {
      let data = try data(at: primary.directory)
      try data.clearBehindTail()
      // A copied slot never advances, and would keep all log.
      let slots = try data.directory.directory(at: ["pg_replslot"])
      for name in try slots.names() {
        try withExtendedLifetime(slots) { try FileManager.default.removeItem(atPath: "\(slots.path)/\(name.text)") }
      }
    }
    try await VolumeDirectories.syncFileSystem(of: path)
    manifest.server = ReplicaServer(primary: primary, contents: contents)
    try await save(manifest)
  }

  /// Stores a change of the server.
  /// - Parameter time: up to when the tree has all commits. With that, the tree becomes the replica's copy.
  /// - Parameter writers: the state of the primary's writers.
  package func save(_ server: ReplicaServer, streamedUntil time: NodeTime?, writers: WriterHealth) async throws {
    var manifest = manifest
    manifest.server = server
    if let time {
      manifest.server?.hasStreamed = true
      if writers == .healthy { manifest.sound = nil }
      manifest.copy = .init(contents: server.contents, trees: [.incoming], files: [], confirmedAt: time)
      manifest.copy?.hasStreamed = true
      manifest.copy?.soundAt = manifest.sound?.wayBack?.confirmedAt
    }
    try await save(manifest)
  }

  package func takeSettings(_ files: [DataFile], at place: PostgresServer.Directory) async throws {
    try await BlockingExecutor.run { try UnloggedFiles(of: try data(at: place)).takeSettings(files) }
  }

  /// The size of the server's tree.
  package func sizeBytes(of place: PostgresServer.Directory) async throws -> Int64 {
    try await ThreadCancellation.run {
      let usage = try TreeUsage(of: try tree(of: place).open(), forbidding: FileStamp.Version.unknown.identity, $0)
      return Int64(usage.bytes(exceptOn: nil))
    }
  }

  /// Makes a plain copy of the tree of a server that has streamed: PostgreSQL recovers it as after a crash. Any other
  /// server's tree counts for nothing.
  /// - Parameter isDiverged: whether the tree has commits that the primary lacks. It then goes to the trash with the
  ///   next copy, as replaced data does.
  package func endServer(isDiverged: Bool = false) async throws {
    var manifest = manifest
    guard let server = manifest.server.take() else { return }
    let place = server.primary.directory
    if server.hasStreamed, manifest.copy?.trees == [.incoming] {
      try await BlockingExecutor.run { try data(at: place).endRecovery() }
      if isDiverged { manifest.copy?.contents.members[place.dataID]?.identity = "diverged" }
    }
    try await save(manifest)
    try await discardCarriedFiles()
  }

  /// Keeps a part of the stopped primary's `UnloggedFiles`, until `putCarriedFiles`.
  package func carry(_ files: [DataFile], isFirst: Bool, to place: PostgresServer.Directory) async throws {
    if isFirst { try await directories.discard(arrivingPath) }
    try await BlockingExecutor.run {
      try Self.makeDirectory(arrivingPath)
      try Errno.check(chown(arrivingPath, place.uid, place.gid))
      let top = try Inode(open(arrivingPath, Inode.pathOnly | O_CLOEXEC))
      for file in files {
        guard let name = file.names.last, file.offset >= 0, hasRoomForLog else { throw Errno.noSpace }
        let parent = try top.makeDirectory(at: file.names.dropLast())
        try parent.write(Array(file.bytes), to: name, at: file.offset, mode: file.mode)
        try parent.sync()
      }
    }
  }

  /// This is durable with the next save of the manifest.
  package func commitCarriedFiles() async throws {
    try await discardCarriedFiles()
    try Errno.check(rename(arrivingPath, carriedPath))
  }

  /// Call this when the primary runs again, which outdates them.
  package func discardCarriedFiles() async throws {
    if access(carriedPath, F_OK) == 0 { try await directories.discard(carriedPath) }
  }

  /// Moves the carried files into the tree of a server that was promoted and has stopped. Safe to repeat.
  package func putCarriedFiles() async throws {
    guard let place = server?.primary.directory, access(carriedPath, F_OK) == 0 else { return }
    try await BlockingExecutor.run {
      let top = try Inode(open(carriedPath, Inode.pathOnly | O_CLOEXEC))
      try Self.move(entriesOf: top, to: try data(at: place).directory, at: [])
    }
  }

  /// Only the directories of the databases are merged. Any other one replaces its older version whole.
  private static func move(entriesOf source: Inode, to target: Inode, at path: [String]) throws {
    for name in try source.names().map(\.text) {
      let isDirectory = try source.entry(named: name).map { try FileStamp($0).type == S_IFDIR } == true
      if isDirectory, (path.first ?? name) == "base" {
        try move(entriesOf: try source.directory(at: [name]), to: try target.directory(at: [name]), at: path + [name])
        continue
      }
      if isDirectory, try target.entry(named: name) != nil {
        try withExtendedLifetime(target) { try FileManager.default.removeItem(atPath: "\(target.path)/\(name)") }
      }
      try Errno.check(renameat(source.descriptor, name, target.descriptor, name))
    }
    try target.sync()
  }

  private func tree(of place: PostgresServer.Directory) throws -> OriginalData {
    guard type(of: place.dataID, in: .incoming) == S_IFDIR else { throw Errno.notDirectory }
    return OriginalData(ownPath: "\(try directory(of: place.dataID, in: .incoming))/data", name: "the standby")
  }
}

extension PostgresData {
  /// A standby's line is the last of this file, where it wins over all but the command line.
  static let standbySettings = "postgresql.auto.conf"

  /// Makes the next server a standby. Safe to repeat.
  package func beginRecovery() throws {
    for name in ["postmaster.pid", "promote", "recovery.signal"] { try remove(name) }
    try replace(Self.standbySettings, with: try ownSettings() + PostgresSettings.standbyLine.utf8)
    try replace("standby.signal", with: [])
  }

  /// Undoes `beginRecovery`. It needs no room, because a full disk must not prevent a failover.
  fileprivate func endRecovery() throws {
    for name in ["postmaster.pid", "promote", "standby.signal"] { try remove(name) }
    if let file = try directory.entry(named: Self.standbySettings), try FileStamp(file).type == S_IFREG {
      let opened = try file.reopened(O_WRONLY)
      try withExtendedLifetime(opened) { try Errno.check(ftruncate(opened.descriptor, try ownSettings().count)) }
    }
    try directory.sync()
  }

  private func ownSettings() throws -> [UInt8] {
    let bytes = try contents(of: Self.standbySettings) ?? []
    let line = Array(PostgresSettings.standbyLine.utf8)
    return bytes.suffix(line.count).elementsEqual(line) ? bytes.dropLast(line.count) : bytes
  }
}
