import ClusterModel
package import Foundation

/// A file or a directory on this machine, listed as far as it is small.
package struct LocalTree {
  package struct Item {
    /// Empty for the top, else with a leading slash.
    package let path: String
    package let status: stat

    package var isFile: Bool { status.st_mode & S_IFMT == S_IFREG }
    package var isDirectory: Bool { status.st_mode & S_IFMT == S_IFDIR }
  }

  package static let mostBytes = FileSync.mostBytes
  package static let mostItems = FileSync.mostFiles
  package static let limits = "over \(ByteCount.text(Int64(mostBytes))) or \(mostItems) files"

  /// None when it does not exist. Sorted.
  package private(set) var items: [Item] = []
  package private(set) var bytes = 0
  /// It is over a limit, or cannot be read.
  package private(set) var isPartial = false

  package var isEmpty: Bool { !isPartial && (items.isEmpty || items.count == 1 && items[0].isDirectory) }

  package init(_ root: String) {
    var pending = [""]
    while let path = pending.popLast(), !isPartial {
      var status = stat()
      // As with a bind mount, only a link at the top is followed.
      guard (path.isEmpty ? stat(root, &status) : lstat(root + path, &status)) == 0 else {
        isPartial = errno != ENOENT
        continue
      }
      let item = Item(path: path, status: status)
      items.append(item)
      if item.isFile { bytes += Int(status.st_size) }
      let names = item.isDirectory ? try? FileManager.default.contentsOfDirectory(atPath: root + path) : []
      pending += (names ?? []).sorted(by: >).map { "\(path)/\($0)" }
      isPartial = names == nil || bytes > Self.mostBytes || items.count + pending.count > Self.mostItems
    }
  }
}
