import FileCopy
import Foundation
import SystemPackage

/// Opens the entries of a directory tree by path, without following symbolic links. All calls block.
struct TreeEntries {
  private let top: Inode
  /// The most recently opened directory. Paths arrive in traversal order, so the next entry is usually there too.
  private var last: (names: ArraySlice<RawPath>, directory: Inode?)?

  init(_ top: Inode) { self.top = top }

  /// Opens the entry at `path`, in the form of `ListedFile.path`. Rejects `..`, since the path may come from a peer.
  mutating func entry(at path: Data) throws -> Inode? {
    let names = path.split(separator: UInt8(ascii: "/")).map { RawPath($0) }.dropFirst()
    guard !path.contains(0), !names.contains(RawPath("..".utf8)) else { throw Errno.invalidArgument }
    guard let name = names.last else { return top }
    if last?.names != names.dropLast() {
      last = (names.dropLast(), try names.dropLast().reduce(top, Self.entry))
    }
    return try Self.entry(in: last?.directory, name)
  }

  private static func entry(in directory: Inode?, _ name: RawPath) throws -> Inode? {
    guard let directory, try FileStamp(directory).type == S_IFDIR else { return nil }
    return try directory.entry(name)
  }
}
