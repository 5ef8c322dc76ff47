import CLinux
package import ClusterModel
import Glibc
import Synchronization

/// Measures many trees within one time limit. Unlike `du`, it reads the trees in turns, so that a huge one does not
/// starve the others, and it reports partial results.
package enum TreeSizes {
  /// A directory tree to measure, and the `DiskItem` in which its size is reported.
  package struct Tree: Sendable {
    package var path: String
    package var item: DiskItem

    package init(_ item: DiskItem, at path: String) {
      self.item = item
      self.item.path = path
      self.path = path
    }
  }

  private static let entriesPerTurn = 2000

  /// Returns the items in the order of `trees`. File systems mounted inside a tree are not counted.
  package static func measure(_ trees: [Tree], within limit: Duration) async -> [DiskItem] {
    let progress = Progress(trees.map(\.item))
    let deadline = ContinuousClock.now + limit
    // `walk` can miss its deadline in a directory with millions of entries, so the wait has its own time limit.
    try? await withDeadline(limit + .seconds(1)) {
      try await onOwnThread(priority: .background) { walk(trees, until: deadline, progress) }
    }
    return progress.items.withLock { $0 }
  }

  private static func walk(_ trees: [Tree], until deadline: ContinuousClock.Instant, _ progress: Progress) {
    var walks = trees.enumerated().map { (index: $0.offset, walk: Walk($0.element)) }
    var linked: Set<Walk.File> = []
    while !walks.isEmpty {
      for (index, walk) in walks {
        if ContinuousClock.now > deadline { return }
        walk.read(entriesPerTurn, linked: &linked)
        progress.items.withLock { [item = walk.item] in $0[index] = item }
      }
      walks.removeAll { !$0.walk.item.isPartial }
    }
  }

  private final class Progress: Sendable {
    let items: Mutex<[DiskItem]>

    init(_ items: [DiskItem]) {
      self.items = Mutex(
        items.map { item in
          var item = item
          item.isPartial = true
          return item
        })
    }
  }

  /// The walk through one tree; see fts(3).
  private final class Walk {
    struct File: Hashable {
      let device: UInt64
      let inode: UInt64
    }

    /// The maximum number of hard-linked files to remember, to bound memory. Further files count once per link.
    private static let mostLinked = 500_000

    private(set) var item: DiskItem
    private let stream: UnsafeMutablePointer<FTS>?

    init(_ tree: Tree) {
      item = tree.item
      item.isPartial = true
      let root = strdup(tree.path)
      defer { free(root) }
      stream = fts_open([root, nil], FTS_PHYSICAL | FTS_COMFOLLOW | FTS_XDEV | FTS_NOCHDIR, nil)
    }

    deinit { if let stream { fts_close(stream) } }

    /// - Parameter linked: the hard-linked files that have already been counted.
    func read(_ count: Int, linked: inout Set<File>) {
      for _ in 0..<count {
        guard let stream, let entry = fts_read(stream)?.pointee else { return item.isPartial = false }
        guard [FTS_D, FTS_F, FTS_SL, FTS_DEFAULT].contains(Int32(entry.fts_info)) else { continue }
        let status = entry.fts_statp.pointee
        if status.st_nlink > 1, entry.fts_info != FTS_D {
          let file = File(device: UInt64(status.st_dev), inode: UInt64(status.st_ino))
          if linked.contains(file) { continue }
          if linked.count < Self.mostLinked { linked.insert(file) }
        }
        item.bytes += Int64(status.st_blocks) * 512
        item.files += 1
      }
    }
  }
}
