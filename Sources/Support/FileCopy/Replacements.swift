import Glibc
import SystemPackage

/// Complete files of one directory that are about to replace older ones. They are flushed together, which is much
/// faster than one fsync for each.
struct Replacements {
  /// Each file holds a descriptor, and takes disk space beside the old file.
  private static let mostFiles = 256
  private static let mostBytes = 16 << 20
  /// Flushing a file system also writes the data of other programs, which is not worthwhile for a few files.
  private static let fewFiles = 16

  private let flushFileSystem: TreeExtractor.Flush?
  private var files: [(entry: StagedEntry, inode: Inode)] = []
  private var bytes = 0

  init(flushFileSystem: TreeExtractor.Flush?) { self.flushFileSystem = flushFileSystem }

  mutating func add(_ entry: StagedEntry, _ inode: Inode, size: Int) throws {
    files.append((entry, inode))
    bytes += size
    if flushFileSystem == nil || files.count >= Self.mostFiles || bytes >= Self.mostBytes { try commit() }
  }

  mutating func commit() throws {
    let files = exchange(&files, with: [])
    bytes = 0
    if files.count > Self.fewFiles { try flushFileSystem?(files[0].entry.directory.path) }
    for (entry, inode) in files {
      // After a flush this is cheap. It still reports a failed write, which syncfs(2) does not on every file system.
      try Errno.check(fsync(inode.descriptor))
      try entry.commit(inode)
    }
  }
}
