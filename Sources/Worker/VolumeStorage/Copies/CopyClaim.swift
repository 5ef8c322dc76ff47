import FileCopy
import Foundation
import SystemPackage

/// The exclusive use of one directory of a `CopyStore`, for as long as this object lives.
final class CopyClaim: Sendable {
  let path: String
  private let release: @Sendable () -> Void

  init(path: String, release: @escaping @Sendable () -> Void) {
    self.path = path
    self.release = release
  }

  deinit { release() }

  /// Opens the directory, and creates it if it is missing. Blocks.
  func openDirectory() throws -> Inode {
    // Create the parent too: the volumes directory does not exist on a node that has only bind mounts.
    for directory in [FilePath(path).removingLastComponent().string, path] {
      if mkdir(directory, 0o700) != 0, errno != EEXIST { throw Errno(rawValue: errno) }
    }
    return try Inode(open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC))
  }
}
