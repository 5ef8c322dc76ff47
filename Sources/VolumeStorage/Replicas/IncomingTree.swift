import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// The directory in which rsync updates one volume in place.
package struct IncomingTree: Sendable {
  private static let roomInterval = Duration.milliseconds(50)

  private let directory: OriginalData
  /// For each inode with hard links, the sender's file that it stays.
  private var linkGroups: [UInt64: Int?] = [:]
  /// The settings for both ends, once all files are prepared.
  package private(set) var rsync = Rsync()

  init(_ directory: OriginalData) { self.directory = directory }

  /// Makes rsync compare the changed files by content, and splits hard links that the sender no longer has, since a
  /// write in place would change both names. Sparse files get their holes.
  package mutating func prepare(_ files: [ListedFile]) async throws {
    self = try await BlockingExecutor.run { [self] in
      var tree = self
      let top = try directory.open()
      for file in files { try tree.prepare(file, below: top) }
      return tree
    }
  }

  /// Stops before the disk's reserve is used up.
  package func receive(over socket: Int32, mayChange: Bool, clock: any Clock<Duration>) async throws {
    try await withCancellation {
      while (try? CopyRoom(in: directory.path).requireReserve()) != nil {
        try await clock.sleep(for: Self.roomInterval)
      }
      return WarrenError(.resourceExhausted, "no room for \(directory.name): the disk is full; free some space")
    } _: {
      try await rsync.receive(into: directory, over: socket, mayChange: mayChange)
    }
  }

  private mutating func prepare(_ file: ListedFile, below top: Inode) throws {
    if file.isChanged { rsync.largestFileBytes = max(rsync.largestFileBytes, file.size) }
    let names = file.path.split(separator: UInt8(ascii: "/")).map { RawPath($0) }
    guard let name = names.last, !file.path.contains(0), !names.contains(RawPath("..".utf8)) else {
      throw Errno.invalidArgument
    }
    let needsHoles = file.isChanged && (file.isSparse ?? file.hasHoles)
    guard let parent = try Self.directory(names.dropLast(), below: top, creating: needsHoles) else { return }
    defer { withExtendedLifetime(parent) {} }
    try splitHardLink(name, in: parent, from: file.linkGroup)
    if needsHoles { try Self.extendWithHole(name, in: parent, to: file.size) }
    guard file.isChanged, try FileStamp(name, in: parent)?.type == S_IFREG else { return }
    let other = timespec(tv_sec: file.modifiedSeconds == 1000 ? 2000 : 1000, tv_nsec: 0)
    try Errno.check(utimensat(parent.descriptor, name.cString, [other, other], AT_SYMLINK_NOFOLLOW))
  }

  private mutating func splitHardLink(_ name: RawPath, in parent: Inode, from linkGroup: Int?) throws {
    guard let stamp = try FileStamp(name, in: parent), stamp.type != S_IFDIR else { return }
    if let group = linkGroups[stamp.inode], group == nil || group != linkGroup {
      try Errno.check(unlinkat(parent.descriptor, name.cString, 0))
    } else if stamp.links > 1 {
      linkGroups[stamp.inode] = .some(linkGroup)
    }
  }

  /// Follows no link. Nil when a name is missing or is not a directory.
  private static func directory(_ names: ArraySlice<RawPath>, below top: Inode, creating: Bool) throws -> Inode? {
    var parent = top
    for name in names {
      if creating, mkdirat(parent.descriptor, name.cString, 0o700) != 0, errno != EEXIST {
        throw Errno(rawValue: errno)
      }
      guard let next = try parent.entry(name), try FileStamp(next).type == S_IFDIR else { return nil }
      parent = next
    }
    return parent
  }

  /// Creates the file if it is missing. rsync writes only the blocks that differ, so runs of zeros stay holes.
  private static func extendWithHole(_ name: RawPath, in parent: Inode, to size: Int) throws {
    if let stamp = try FileStamp(name, in: parent), stamp.type != S_IFREG || stamp.version.size >= size { return }
    let file = try Inode(openat(parent.descriptor, name.cString, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600))
    try withExtendedLifetime(file) { try Errno.check(ftruncate(file.descriptor, size)) }
  }
}
