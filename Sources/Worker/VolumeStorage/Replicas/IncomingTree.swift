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
  /// write in place would change both names.
  package mutating func prepare(_ files: [ListedFile]) async throws {
    self = try await BlockingExecutor.run { [self] in
      var tree = self
      let top = try directory.open()
      for file in files { try tree.prepare(file, below: top) }
      return tree
    }
  }

  /// Stops before the disk's reserve is used up.
  package func receive(over socket: Int32, mayChange: Bool) async throws {
    try await withCancellation {
      while (try? CopyRoom(in: directory.path).requireReserve()) != nil {
        try await Task.sleep(for: Self.roomInterval)
      }
      return WarrenError(.resourceExhausted, "no room for \(directory.name): the disk is full; free some space")
    } _: {
      try await rsync.receive(into: directory, over: socket, mayChange: mayChange)
    }
  }

  private mutating func prepare(_ file: ListedFile, below top: Inode) throws {
    let presentBytes = try prepareEntry(of: file, below: top)
    if file.hasHoles, presentBytes < file.size { rsync.makesHoles = true }
    if file.isChanged { rsync.largestFileBytes = max(rsync.largestFileBytes, file.size) }
  }

  /// Follows no link.
  /// - Returns: the size of what rsync will find there.
  private mutating func prepareEntry(of file: ListedFile, below top: Inode) throws -> Int {
    let names = file.path.split(separator: UInt8(ascii: "/")).map { RawPath($0) }
    guard let name = names.last, !file.path.contains(0), !names.contains(RawPath("..".utf8)) else {
      throw Errno.invalidArgument
    }
    var parent = top
    defer { withExtendedLifetime(parent) {} }
    for step in names.dropLast() {
      guard let next = try parent.entry(step), try FileStamp(next).type == S_IFDIR else { return 0 }
      parent = next
    }
    guard let stamp = try FileStamp(name, in: parent), stamp.type != S_IFDIR else { return 0 }
    if let group = linkGroups[stamp.inode], group == nil || group != file.linkGroup {
      try Errno.check(unlinkat(parent.descriptor, name.cString, 0))
      return 0
    }
    if stamp.links > 1 { linkGroups[stamp.inode] = .some(file.linkGroup) }
    if file.isChanged, stamp.type == S_IFREG {
      let other = timespec(tv_sec: file.modifiedSeconds == 1000 ? 2000 : 1000, tv_nsec: 0)
      try Errno.check(utimensat(parent.descriptor, name.cString, [other, other], AT_SYMLINK_NOFOLLOW))
    }
    return stamp.version.size
  }
}
