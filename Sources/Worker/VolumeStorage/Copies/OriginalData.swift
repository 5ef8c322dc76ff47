import CLinux
import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// The data to be copied, as found on this node: a volume's directory, or a user's directory or file.
package struct OriginalData: Sendable {
  /// The data's name in messages.
  package let name: String
  /// The data's path, with links resolved.
  package let path: String
  /// The path as the user gave it; nil for a directory that Warren manages.
  package private(set) var hostPath: String?
  /// A value that changes when the directory is recreated. Nil for a file, as programs replace files on saving.
  package private(set) var identity: String?
  /// The path under which the data's writers are known, if they have mounted a share or a device for themselves.
  package var pathOfWriters: String?

  package var isDirectory: Bool { identity != nil }

  /// Finds a volume's directory, or `hostPath` if there is one. Blocks.
  init(_ id: String, name: String, hostPath: String?, in directories: VolumeDirectories) throws {
    self.name = name
    self.hostPath = hostPath
    let given = try hostPath ?? directories.data(id)
    guard let real = Self.realPath(given) else {
      throw WarrenError(.dataLoss, "the data of \(name) is not at \(given); its disk may not be mounted; mount it")
    }
    guard hostPath != nil else {
      path = real
      identity = Self.identity(of: real)
      return
    }
    let notes = PathNotes(directories: directories).all()
    // Assume that containers can write to every path that this node has ever mounted. `WritablePaths` does not list the
    // paths that earlier Warren releases mounted.
    let noted = real == given ? [] : notes.values.compactMap(\.path).compactMap(Self.realPath)
    path = try WritablePaths(directories: directories).resolve(given, to: "copy", alsoWritable: noted).path
    if let point = notes[id]?.mountPoint, (try? firstNames(1, in: path))?.isEmpty == true,
      try !MountTable.current().mountPoints.contains(point)
    {
      throw WarrenError(.dataLoss, "\(given) had data and is empty; its disk may not be mounted at \(point); mount it")
    }
    try InnerMounts(of: id, in: directories).check(below: path)
    identity = Self.identity(of: path)
  }

  /// A directory's inode number and birth time, since inode numbers get reused. The device number can change on reboot.
  private static func identity(of path: String) -> String? {
    var status = stat()
    guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else { return nil }
    return "\(status.st_ino) \(clinux_birth(path))"
  }

  /// Describes a copy or a replica, which no container can reach.
  package init(ownPath: String, name: String, identity: String? = nil) {
    self.name = name
    self.identity = identity
    path = Self.realPath(ownPath) ?? ownPath
  }

  /// The path with its links resolved; nil when there is no such file. Blocks.
  static func realPath(_ path: String) -> String? {
    guard let real = realpath(path, nil) else { return nil }
    defer { free(real) }
    return String(cString: real)
  }

  /// Opens the data. Fails if any component of its path has been replaced by a symbolic link. Blocks.
  func open() throws -> Inode {
    var current = try Inode(Glibc.open("/", Inode.pathOnly | O_CLOEXEC))
    for part in path.utf8.split(separator: UInt8(ascii: "/")) {
      guard let next = try current.entry(RawPath(part)), try FileStamp(next).type != S_IFLNK else {
        throw Errno.noSuchFileOrDirectory
      }
      current = next
    }
    return current
  }
}
