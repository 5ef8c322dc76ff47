import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// The directory on the receiving node that a transfer updates in place. It holds the copy of one volume.
package struct IncomingTree: Sendable {
  private static let roomInterval = Duration.milliseconds(50)

  private let directory: OriginalData
  private let notes: TransferNotes
  /// Maps each hard-linked local inode to the sender's `linkGroup`. A file outside that group must not share the inode.
  private var linkGroups: [UInt64: Int?] = [:]
  /// The rsync options for the sender and the receiver. They are final once all files have been prepared.
  package private(set) var rsync = Rsync()
  /// The changed files that a `BlockTransfer` updates faster than rsync, each with its present version.
  private var largeFiles: [(listed: ListedFile, base: FileStamp.Version)] = []
  /// The additional bytes that `largeFiles` will take.
  private var growthBytes = 0

  init(_ directory: OriginalData, notes: TransferNotes = TransferNotes()) {
    self.directory = directory
    self.notes = notes
  }

  /// Prepares the tree for rsync. Marks the changed files so that rsync compares their contents. Also breaks the hard
  /// links that the sender no longer has, because an in-place write would change the file under both names.
  package mutating func prepare(_ files: [ListedFile]) async throws {
    self = try await BlockingExecutor.run { [self] in
      var tree = self
      let top = try directory.open()
      for file in files { try tree.prepare(file, below: top) }
      return tree
    }
  }

  /// Whether to call `receiveBlocks` before rsync runs.
  package var wantsBlocks: Bool {
    guard !largeFiles.isEmpty, BlockTransfer.isAvailable, !isLockedByRsync else { return false }
    // On a nearly full disk use only rsync, which deletes files before it writes.
    return growthBytes < (try? CopyRoom(in: directory.path).bytes) ?? 0
  }

  package func receiveBlocks(over channel: any FrameChannel) async throws {
    guard let data = try directory.open().entry(MirrorPass.topName) else { throw Errno.noSuchFileOrDirectory }
    try await keepingReserve(BlockReceiver(files: largeFiles, tree: data, channel: channel, notes: notes).run)
  }

  package func receive(over socket: Int32, mayChange: Bool) async throws {
    try await keepingReserve { try await rsync.receive(into: directory, over: socket, mayChange: mayChange) }
  }

  /// Whether an earlier rsync, although killed, still holds its lock and so may be writing. See `RsyncJail`.
  private var isLockedByRsync: Bool {
    guard let opened = try? Inode(open(directory.path, O_RDONLY | O_CLOEXEC)) else { return true }
    return withExtendedLifetime(opened) { flock(opened.descriptor, LOCK_EX | LOCK_NB) != 0 }
  }

  /// Runs `transfer`, and cancels it if free disk space falls to the reserve.
  private func keepingReserve(_ transfer: @escaping @Sendable () async throws -> Void) async throws {
    try await withCancellation {
      while (try? CopyRoom(in: directory.path).requireReserve()) != nil {
        try await Task.sleep(for: Self.roomInterval)
      }
      return WarrenError(.resourceExhausted, "no room for \(directory.name): the disk is full; free some space")
    } _: {
      try await transfer()
    }
  }

  private mutating func prepare(_ file: ListedFile, below top: Inode) throws {
    let present = try prepareEntry(of: file, below: top)
    let presentBytes = present?.version.size ?? 0
    if file.hasHoles, presentBytes < file.size { rsync.makesHoles = true }
    if file.isChanged { rsync.largestFileBytes = max(rsync.largestFileBytes, file.size) }
    // Leave small or mostly new files to rsync, which is just as fast for them. Only rsync handles hard links.
    let isUpdated = file.isChanged && file.size >= FileContents.largeFileBytes && presentBytes >= file.size / 2
    guard isUpdated, file.linkGroup == nil, let present else { return }
    largeFiles.append((file, present.version))
    growthBytes &+= max((file.allocatedBytes ?? file.size) &- present.allocatedBytes, 0)
  }

  /// Prepares one entry without following links, and returns the stamp of the file that rsync will find there.
  private mutating func prepareEntry(of file: ListedFile, below top: Inode) throws -> FileStamp? {
    let names = file.path.split(separator: UInt8(ascii: "/")).map { RawPath($0) }
    guard let name = names.last, !file.path.contains(0), !names.contains(RawPath("..".utf8)) else {
      throw Errno.invalidArgument
    }
    var parent = top
    defer { withExtendedLifetime(parent) {} }
    for step in names.dropLast() {
      guard let next = try parent.entry(step), try FileStamp(next).type == S_IFDIR else { return nil }
      parent = next
    }
    guard let stamp = try FileStamp(name, in: parent), stamp.type != S_IFDIR else { return nil }
    if let group = linkGroups[stamp.inode], group == nil || group != file.linkGroup {
      try Errno.check(unlinkat(parent.descriptor, name.cString, 0))
      return nil
    }
    if stamp.links > 1 { linkGroups[stamp.inode] = .some(file.linkGroup) }
    if file.isChanged, stamp.type == S_IFREG {
      try Errno.check(
        utimensat(parent.descriptor, name.cString, [file.otherTime, file.otherTime], AT_SYMLINK_NOFOLLOW))
    }
    return stamp
  }
}
