import ClusterModel
package import Foundation

/// Lists a file or a directory tree on this machine, and stops at the size limits.
package struct LocalTree {
  package struct Item {
    /// The path below the root, with a leading slash; empty for the root itself.
    package let path: String
    package let status: stat
    /// Where the item can be read.
    package let location: String

    /// The directory entry at this location itself; nil if there is none.
    package static func entry(at location: String) -> Item? {
      var status = stat()
      return lstat(location, &status) == 0 ? Item(path: "", status: status, location: location) : nil
    }

    package var isFile: Bool { status.st_mode & S_IFMT == S_IFREG }
    package var isDirectory: Bool { status.st_mode & S_IFMT == S_IFDIR }
  }

  package enum Problem: Equatable {
    case tooManyBytes
    case tooManyItems
    /// The item at this absolute path cannot be read.
    case unreadable(String)
  }

  package static let mostBytes = FileSync.mostBytes
  package static let mostItems = FileSync.mostFiles

  /// The items in sorted order; empty if the root does not exist.
  package private(set) var items: [Item] = []
  package private(set) var bytes = 0
  /// The reason why the listing stopped early, if it did.
  package private(set) var problem: Problem?

  package var isPartial: Bool { problem != nil }

  /// - Parameter hidden: the paths to hide, in the form of `Item.path`. A hidden file is left out, and a hidden
  ///   directory is listed as empty.
  package init(_ root: String, hiding hidden: Set<String> = [], in overlay: FileOverlay = .none) {
    let top = overlay.resolve(root)
    var pending = [""]
    while let path = pending.popLast(), !isPartial {
      var status = stat()
      // As with a bind mount, follow a symbolic link only if it is the root itself.
      let location = overlay.place(of: top + path)
      guard (path.isEmpty ? stat(location, &status) : lstat(location, &status)) == 0 else {
        if errno != ENOENT { problem = .unreadable(root + path) }
        continue
      }
      let item = Item(path: path, status: status, location: location)
      if item.isFile, hidden.contains(path) { continue }
      items.append(item)
      if item.isFile { bytes += Int(status.st_size) }
      let isListed = item.isDirectory && !hidden.contains(path)
      let names = isListed ? try? overlay.names(in: top + path) : []
      pending += (names ?? []).sorted(by: >).map { "\(path)/\($0)" }
      if names == nil { problem = .unreadable(root + path) }
      if bytes > Self.mostBytes { problem = .tooManyBytes }
      if items.count > Self.mostItems { problem = .tooManyItems }
    }
  }
}
