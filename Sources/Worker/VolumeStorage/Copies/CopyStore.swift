import CLinux
package import ClusterModel
import FileCopy
import Foundation
import Synchronization
import SystemPackage

/// The point-in-time copies (`ID.copy/`) and dumps (`ID.dump/`) of a node. See docs/design/copies.md.
///
/// They are stored in the same directory as the volumes, because a reflink cannot cross file systems.
package final class CopyStore: Sendable {
  /// Runs the work while nothing writes to the originals, or throws.
  package typealias Freeze = @Sendable (_ work: @escaping @Sendable () async throws -> Void) async throws -> Void

  private static let pollInterval = Duration.milliseconds(100)
  private static let mostLivePasses = 5
  private static let secondSuffix = "-second"

  private let directories: VolumeDirectories
  private let trust: StampTrust
  private let leastSkippedEntries: Int
  private let clock = ContinuousClock()
  private let calls = TimedCalls(timeout: VolumeMounter.mountTimeout)
  private let lookups = TimedCalls(timeout: .seconds(3))
  private let claimed = Mutex<Set<String>>([])
  private let pinned = Mutex<Set<String>>([])

  /// - Parameters:
  ///   - settleTime: how old a file's last change must be before its ctime is trusted to reveal the next change. It
  ///     must be longer than a tick of any file system's clock.
  ///   - leastSkippedEntries: a freeze skips unchanged files only if there are at least this many, because skipping can
  ///     make a second freeze necessary. Visiting 5,000 entries takes about 50 ms.
  package init(directories: VolumeDirectories, settleTime: Duration = .seconds(2), leastSkippedEntries: Int = 5000) {
    self.directories = directories
    self.leastSkippedEntries = leastSkippedEntries
    trust = StampTrust(settleTime: settleTime)
  }

  /// Finds a volume's directory, or `hostPath` if there is one.
  /// - Throws: `dataLoss` when the data is missing.
  package func locate(_ id: String, name: String, hostPath: String?) async throws -> OriginalData {
    try await calls.run(id, "the file system of \(name)") { [directories] in
      try OriginalData(id, name: name, hostPath: hostPath, in: directories)
    }
  }

  /// Resolves the symbolic links in a path. Returns the path unchanged if it is missing or its file system hangs.
  package func realPath(_ path: String) async -> String {
    (try? await lookups.run(path, path) { OriginalData.realPath(path) }) ?? path
  }

  /// Whether the directory that a container mounts at `target` has been moved away from `source`. False if unknown.
  /// - Parameter root: a descriptor of the container's root, which this closes.
  package func wasMoved(_ source: String, mountedAt target: String, below root: Int32) async throws -> Bool {
    let root = try Inode(root)
    return try await lookups.run(source, source) {
      let names = target.pathNames.filter { !$0.isEmpty }
      let mounted = try names.reduce(root as Inode?) { try $0?.entry(RawPath($1.utf8)) }
      var inside = stat()
      var outside = stat()
      guard let mounted, fstat(mounted.descriptor, &inside) == 0, stat(source, &outside) == 0 else { return false }
      // Ignore files, which editors routinely replace, and deleted directories, which hold no data.
      guard inside.st_mode & S_IFMT == S_IFDIR, inside.st_nlink > 0 else { return false }
      return (inside.st_dev, inside.st_ino) != (outside.st_dev, outside.st_ino)
    }
  }

  package func dataPath(of id: String) -> String? { try? directories.data(id) }

  /// Whether the data's file system is read-only or has shut down. False if unknown. Writes nothing.
  package func isUnwritable(_ id: String, hostPath: String?) async -> Bool {
    guard let path = hostPath ?? dataPath(of: id) else { return false }
    return await isUnwritable(path, ownFile: hostPath == nil ? "\(path)/../name" : nil)
  }

  /// - Parameter ownFile: one of Warren's own files on the same file system, which is safe to open for writing.
  func isUnwritable(_ path: String, ownFile: String?) async -> Bool {
    let isUnwritable = try? await lookups.run("writes to \(path)", path) {
      let isRefused = { (result: Int) in result < 0 && (errno == EROFS || errno == EIO) }
      // Since Linux 6.6, ext4 does not set the read-only flag after an error, but fails these calls instead.
      if isRefused(Int(access(path, W_OK))) || isRefused(getxattr(path, "user.warren", nil, 0)) { return true }
      guard let ownFile else { return false }
      let file = open(ownFile, O_WRONLY | O_CLOEXEC)
      defer { close(file) }
      return isRefused(Int(file))
    }
    return isUnwritable == true
  }

  /// Copies the originals as of one point in time, and runs `body`. Calls `freeze` only if the originals keep changing,
  /// and at most twice.
  /// - Parameters:
  ///   - originals: keyed by the id under which each copy is kept.
  ///   - isOfStandby: whether the copies stay on the disk, as for replication, which requires more free space. See
  ///     `CopyRoom.bytes(besideKeptCopyOf:)`.
  ///   - body: gets the path of each copy.
  package func withCopy<Value: Sendable>(
    of originals: [String: OriginalData], isOfStandby: Bool = false, freeze: Freeze,
    _ body: ([String: String]) async throws -> Value
  ) async throws -> Value {
    var claims: [String: CopyClaim] = [:]
    // Lock the directories in sorted order, so that two concurrent calls cannot deadlock.
    for id in originals.keys.sorted() { claims[id] = try await claim("\(try directories.path(id)).copy") }
    defer { withExtendedLifetime(claims) {} }
    do {
      try await update(originals, in: claims, isOfStandby: isOfStandby, freeze: freeze)
    } catch let error as WarrenError where error.code == .resourceExhausted {
      for claim in claims.values { _ = try? await directories.discard(claim.path) }
      throw error
    }
    return try await body(claims.mapValues { "\($0.path)/\(MirrorPass.topName.text)" })
  }

  /// Maps each data id to the id of its copy. If that copy is still busy after `limit`, maps to a second copy instead.
  package func idleCopyIDs(for ids: Set<String>, waitingAtMost limit: Duration) async throws -> [String: String] {
    var waited = Duration.zero
    while waited < limit, ids.contains(where: { isInUse($0) && !names.contains("\($0)\(Self.secondSuffix).copy") }) {
      try await clock.sleep(for: Self.pollInterval)
      waited += Self.pollInterval
    }
    return Dictionary(uniqueKeysWithValues: ids.map { ($0, isInUse($0) ? $0 + Self.secondSuffix : $0) })
  }

  /// Protects these copies from cleanup until the disk's free space falls to its reserve. Removing them earlier would
  /// be wasteful, because replication would recreate them within a minute.
  package func pin(_ ids: Set<String>) { pinned.withLock { $0 = ids } }

  /// Durably copies trees that have no writers.
  /// - Parameter originals: keyed by the directory that holds each copy.
  /// - Parameter patches: the known changes, keyed by the original file.
  func mirror(_ originals: [String: OriginalData], patches: [FileStamp.Identity: FilePatch] = [:]) async throws {
    var claims: [CopyClaim] = []
    for path in originals.keys.sorted() { claims.append(try await claim(path)) }
    try await ThreadCancellation.run(priority: .background) { [claims, trust] cancellation in
      let members = claims.compactMap { claim in
        originals[claim.path].map { KeptCopy(of: $0, claim: claim, patches: patches) }
      }
      try GroupCopy(members, isOfStandby: true, cancellation).updated(trust: trust, cancellation).saveIndexes()
    }
  }

  /// Writes a tar archive from a separate copy, so that a slow client and a backup never wait for each other.
  /// - Returns: nil, or the reason why no copy could be made, in which case nothing was written.
  package func export(_ original: OriginalData, freeze: Freeze, to write: ArchiveWriter) async throws -> WarrenError? {
    let id = VolumeID.random().rawValue
    var isCopied = false
    do {
      try await withCopy(of: [id: original], freeze: freeze) { paths in
        isCopied = true
        for path in paths.values { try await Tar.archive(path, mayChange: false, to: write) }
      }
      // If this removal fails, the periodic cleanup removes the copy.
      try? await removeIdle { $0 != id }
      return nil
    } catch let error as WarrenError where !isCopied { return error }
  }

  /// Saves the output of `source` to a file, and passes the file's path to `body`. The file lasts until `body` returns.
  package func withDump<Value: Sendable>(
    of id: String, name: String, from source: ArchiveSource, _ body: (String) async throws -> Value
  ) async throws -> Value {
    let claim = try await claim("\(try directories.path(id)).dump")
    defer { withExtendedLifetime(claim) {} }
    let path = "\(claim.path)/dump"
    let outcome: Result<Value, any Error>
    do {
      try await Self.save(source, at: path, in: claim, name: name)
      outcome = .success(try await body(path))
    } catch { outcome = .failure(error) }
    _ = try? await directories.discard(claim.path)
    return try outcome.get()
  }

  /// Whether disk space will be freed without intervention: cleanup has unpinned copies or dumps to remove, and free
  /// space is still above the reserve.
  package var willFreeRoom: Bool { !names.allSatisfy(isPinned) && hasRoom }

  /// Removes the dumps and copies that are not in use.
  /// - Parameter isKept: called just before each copy is removed. Return true to keep the copy.
  package func removeIdle(keeping isKept: (_ id: String) -> Bool) async throws {
    for name in names {
      if isPinned(name), hasRoom { continue }
      if name.hasSuffix(".copy"), isKept(String(name.dropLast(".copy".count))) { continue }
      guard let claim = claimIfIdle("\(directories.root)/\(name)") else { continue }
      defer { withExtendedLifetime(claim) {} }
      try await directories.discard(claim.path)
    }
  }

  /// Removes the copies of this data that are not in use, even pinned ones.
  package func removeIdle(of ids: Set<String>) async throws {
    for id in ids.flatMap({ [$0, $0 + Self.secondSuffix] }) {
      guard let claim = claimIfIdle("\(try directories.path(id)).copy") else { continue }
      defer { withExtendedLifetime(claim) {} }
      try await directories.discard(claim.path)
    }
  }

  private var hasRoom: Bool { ((try? CopyRoom(in: directories.root))?.bytes ?? 0) > 0 }

  private func isInUse(_ id: String) -> Bool { claimed.withLock { $0.contains("\(directories.root)/\(id).copy") } }

  private func isPinned(_ name: String) -> Bool {
    let ids = pinned.withLock { $0 }
    return ids.contains { name == "\($0).copy" || (name == "\($0)\(Self.secondSuffix).copy" && isInUse($0)) }
  }

  private var names: [String] {
    VolumeDirectories.names(in: directories.root).filter { $0.hasSuffix(".copy") || $0.hasSuffix(".dump") }
  }

  private func update(
    _ originals: [String: OriginalData], in claims: [String: CopyClaim], isOfStandby: Bool, freeze: Freeze
  ) async throws {
    var group = try await ThreadCancellation.run { cancellation in
      let members = originals.compactMap { id, original in claims[id].map { KeptCopy(of: original, claim: $0) } }
      return try GroupCopy(members.sorted(on: \.original.name), isOfStandby: isOfStandby, cancellation)
    }
    func livePass(_ scope: MirrorPass.Scope) async throws {
      group = try await ThreadCancellation.run(priority: .background) { [group, trust] in
        try group.updated(scope, trust: trust, $0)
      }
    }
    var last: Duration?
    for _ in 0..<Self.mostLivePasses where group.wasBehind {
      let took = try await clock.measure { try await livePass(.exceptBusyFiles) }
      // Stop once a pass takes over half as long as the previous one: more passes would not shorten the freeze.
      if let last, took > last / 2 { break }
      last = took
    }
    // The passes above skipped large files that keep changing. Copy those files once now, while the containers still
    // run. That also loads them into the page cache, so comparing them during the freeze is faster.
    if group.hasDeferred { try await livePass(.everything) }
    // No freeze is needed if the last pass found no changes: the copies match the originals as of that pass's start.
    if group.wasBehind, group.inactiveCount >= leastSkippedEntries {
      let frozen = try await Self.update(group, .activeEntries, under: freeze)
      group = try await ThreadCancellation.run { [group] in try frozen.checkingSkippedEntries(since: group, $0) }
    }
    if group.wasBehind { group = try await Self.update(group, .everything, under: freeze) }
    try await onOwnThread { [group] in try group.saveIndexes() }
  }

  private static func update(_ group: GroupCopy, _ scope: MirrorPass.Scope, under freeze: Freeze) async throws
    -> GroupCopy
  {
    let result = Mutex(group)
    try await freeze {
      let frozen = try await ThreadCancellation.run { try group.updated(scope, trust: .underFreeze, $0) }
      result.withLock { $0 = frozen }
    }
    return result.withLock { $0 }
  }

  private static func save(_ source: ArchiveSource, at path: String, in claim: CopyClaim, name: String) async throws {
    do {
      try await BlockingExecutor.run {
        _ = try claim.openDirectory()
        let file = try Inode(open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600))
        try await source { piece in
          try CopyRoom(on: file.descriptor).requireReserve()
          try FileDescriptor(rawValue: file.descriptor).writeAll(piece)
        }
        // Sync, so that errors from delayed writes are reported.
        try Errno.check(fdatasync(file.descriptor))
      }
    } catch Errno.noSpace, Errno.diskQuotaExceeded {
      throw WarrenError(.resourceExhausted, "no room for the dump of \(name) in \(claim.path); free some space")
    } catch let error as Errno {
      throw WarrenError(.failedPrecondition, "cannot write the dump of \(name) to \(path); \(error); check that disk")
    }
  }

  private func claim(_ path: String) async throws -> CopyClaim {
    while true {
      if let claim = claimIfIdle(path) { return claim }
      try await clock.sleep(for: Self.pollInterval)
    }
  }

  private func claimIfIdle(_ path: String) -> CopyClaim? {
    guard claimed.withLock({ $0.insert(path).inserted }) else { return nil }
    return CopyClaim(path: path) { self.claimed.withLock { _ = $0.remove(path) } }
  }
}
