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
  private var files: [(entry: StagedEntry, content: StagedEntry.File)] = []
  private var bytes = 0

  init(flushFileSystem: TreeExtractor.Flush?) { self.flushFileSystem = flushFileSystem }

  /// Whether the waiting files may go on waiting while a file of this size is written. On a disk that is nearly full,
  /// they must first free the space of the old ones.
  func hasRoom(for size: Int) -> Bool {
    guard let waiting = files.first else { return true }
    var disk = statvfs()
    guard size < Self.mostBytes - bytes, fstatvfs(waiting.content.inode.descriptor, &disk) == 0 else { return false }
    return disk.f_bavail > UInt(2 * Self.mostBytes) / max(1, disk.f_frsize)
  }

  mutating func add(_ entry: StagedEntry, _ content: StagedEntry.File, size: Int) throws {
    files.append((entry, content))
    bytes += size
    // A file with a temporary name does not wait, because the end of the process would leave it behind.
    if flushFileSystem == nil || content.hasName || files.count >= Self.mostFiles { try commit() }
  }

  mutating func commit() throws {
    let files = exchange(&files, with: [])
    bytes = 0
    if files.count > Self.fewFiles { try flushFileSystem?(files[0].entry.directory.path) }
    for (entry, content) in files {
      // After a flush this is cheap. It still reports a failed write, which syncfs(2) does not on every file system.
      try Errno.check(fsync(content.inode.descriptor))
      try entry.commit(content)
    }
  }
}
