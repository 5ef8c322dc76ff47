import FileCopy
import Glibc

/// Verifies, after the containers resume, that the files skipped during the freeze did not change. It blocks, and
/// writes nothing.
///
/// Only files whose `FileStamp` is certain to change on every write are skipped. So if a file has the same stamp before
/// and after the freeze, it was equal to its copy during the freeze.
struct SkippedEntryCheck {
  private let beforeFreeze: CopyIndex
  private let cancellation: ThreadCancellation

  /// Starts as the entries that were visited during the freeze. The check adds each skipped entry that is unchanged.
  private(set) var index: CopyIndex
  private(set) var foundChange = false

  init(beforeFreeze: CopyIndex, visited: CopyIndex, cancellation: ThreadCancellation) {
    self.beforeFreeze = beforeFreeze
    self.cancellation = cancellation
    index = visited
  }

  /// Checks the entries listed in `copy`, because the copy has the names that the original had during the freeze.
  /// - Parameter original: nil if the directory has been removed or replaced since.
  mutating func checkEntries(of copy: Inode, against original: Inode?) throws {
    for name in try copy.names() {
      try cancellation.check()
      guard let copied = try FileStamp(name, in: copy) else { continue }
      if index.versions[copied.inode] == nil {
        let version = try original.flatMap { try FileStamp(name, in: $0) }?.version
        if let version, version == beforeFreeze.versions[copied.inode] {
          index.versions[copied.inode] = version
        } else {
          foundChange = true
        }
      }
      guard copied.type == S_IFDIR, let inner = try copy.entry(name) else { continue }
      try checkEntries(of: inner, against: try Self.directory(try original?.entry(name)))
    }
  }

  static func directory(_ entry: Inode?) throws -> Inode? {
    try entry.flatMap { try FileStamp($0).type == S_IFDIR ? $0 : nil }
  }
}
