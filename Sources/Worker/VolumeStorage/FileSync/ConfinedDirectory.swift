import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// Access to a directory that containers may be writing to. No link below it is ever followed. Every call blocks.
struct ConfinedDirectory {
  let root: String

  /// Calls `body` with a descriptor of the path's parent directory, and the path's last component.
  /// - Parameter creates: whether to create missing directories. Each gets the owner of its parent.
  func inParent<Value>(
    of path: String, creates: Bool = false, _ body: (Int32, String) throws -> Value
  ) throws -> Value {
    var names = path.pathNames
    let last = names.removeLast()
    var directory = try checked(open(root, O_RDONLY | O_DIRECTORY | O_CLOEXEC))
    defer { close(directory) }
    for name in names {
      if creates { try Self.makeDirectory(name, in: directory, mode: 0o755) }
      let next = try Self.openDirectory(name, in: directory)
      close(directory)
      directory = next
    }
    return try body(directory, last)
  }

  /// Stats a path; nil when it is missing, or one of its parents is not a directory.
  func status(of path: String) throws -> stat? {
    do { return try inParent(of: path, Self.status) } catch Errno.noSuchFileOrDirectory, Errno.notDirectory,
      Errno.fileNameTooLong
    { return nil }
  }

  func names(in path: String) throws -> [String] {
    try inParent(of: path.isEmpty ? "." : path) { parent, name in
      let directory = try Self.openDirectory(name, in: parent)
      defer { close(directory) }
      return try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd/\(directory)/")
    }
  }

  func target(ofLink path: String) throws -> String {
    try inParent(of: path) { parent, name in
      var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX))
      let count = try checked(Int32(readlinkat(parent, name, &buffer, buffer.count)))
      return String(decoding: buffer.prefix(Int(count)), as: UTF8.self)
    }
  }

  /// Reads a regular file. Returns nil for any other file type, as opening a device or pipe could block or have side
  /// effects.
  func contents(of path: String, atMost count: Int) throws -> Data? {
    try inParent(of: path) { parent, name in
      let handle = try checked(openat(parent, name, Inode.pathOnly | O_NOFOLLOW | O_CLOEXEC))
      defer { close(handle) }
      var status = stat()
      guard fstat(handle, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
      let file = try checked(open("/proc/self/fd/\(handle)", O_RDONLY | O_NONBLOCK | O_CLOEXEC))
      return try FileHandle(fileDescriptor: file, closeOnDealloc: true).read(upToCount: count) ?? Data()
    }
  }

  /// Makes a directory, unless an entry of that name exists.
  /// - Parameter owner: nil gives the directory the owner of its parent.
  static func makeDirectory(_ name: String, in parent: Int32, mode: UInt32, owner: stat? = nil) throws {
    do { try checked(mkdirat(parent, name, 0o700)) } catch Errno.fileExists { return }
    let owner = try owner ?? status(parent, ".")
    let directory = try openDirectory(name, in: parent)
    defer { close(directory) }
    try checked(fchown(directory, owner.st_uid, owner.st_gid))
    try checked(fchmod(directory, mode & 0o777))
  }

  static func status(_ parent: Int32, _ name: String) throws -> stat {
    var status = stat()
    try checked(fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW))
    return status
  }

  private static func openDirectory(_ name: String, in parent: Int32) throws -> Int32 {
    try checked(openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC))
  }
}
