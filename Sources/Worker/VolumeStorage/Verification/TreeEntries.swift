import FileCopy
import Foundation
import SystemPackage

/// Opens the entries of a tree by their paths, and follows no link. Calls block.
struct TreeEntries {
  private let top: Inode
  /// The last directory that was opened. Paths come in the order of a walk, so the next entry is usually in it too.
  private var last: (names: ArraySlice<RawPath>, directory: Inode?)?

  init(_ top: Inode) { self.top = top }

  /// Opens an entry by a path in the form of `ListedFile.path`, which is checked because another node may have sent it.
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
