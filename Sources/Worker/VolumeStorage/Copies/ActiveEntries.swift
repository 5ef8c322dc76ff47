import FileCopy

/// The files and directories of a copy that are likely to change again, plus their parent directories. Visiting only
/// these shortens the time for which containers are frozen. See docs/design/copies.md.
struct ActiveEntries: Sendable {
  /// The active names in each directory of the copy, keyed by that directory's inode.
  private var names: [UInt64: Set<RawPath>] = [:]
  private(set) var count = 0

  func names(in directory: UInt64) -> Set<RawPath> { names[directory] ?? [] }

  mutating func insert(_ name: RawPath, in directory: UInt64) {
    if names[directory, default: []].insert(name).inserted { count += 1 }
  }
}
