import FileCopy

/// The entries of a copy that are likely to change again, and the directories that lead to them. A short freeze visits
/// only these. See docs/design/copies.md.
struct ActiveEntries: Sendable {
  /// The active names in each directory of the copy, keyed by that directory's inode.
  private var names: [UInt64: Set<RawPath>] = [:]
  private(set) var count = 0

  func names(in directory: UInt64) -> Set<RawPath> { names[directory] ?? [] }

  mutating func insert(_ name: RawPath, in directory: UInt64) {
    if names[directory, default: []].insert(name).inserted { count += 1 }
  }
}
