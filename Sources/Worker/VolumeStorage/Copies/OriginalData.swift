import CLinux
import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// A volume's directory, or a directory or file of the user, that was found on this node.
package struct OriginalData: Sendable {
  /// For messages.
  package let name: String
  /// Without links.
  package let path: String
  /// As the user gave it; nil for a directory of Warren's.
  package private(set) var hostPath: String?
  /// Differs when the directory was made anew. Nil for a file, since programs save those by replacing them.
  package private(set) var identity: String?

  package var isDirectory: Bool { identity != nil }

  /// Blocks.
  /// - Parameter hostPath: nil for a volume's own directory.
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
    // The notes also have the paths that an earlier release has mounted.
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

  /// A new directory may get the inode of a deleted one. Device numbers may change with a boot.
  private static func identity(of path: String) -> String? {
    var status = stat()
    guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else { return nil }
    return "\(status.st_ino) \(clinux_birth(path))"
  }

  /// A copy or a replica, which no container can reach.
  package init(ownPath: String, name: String, identity: String? = nil) {
    self.name = name
    self.identity = identity
    path = Self.realPath(ownPath) ?? ownPath
  }

  /// Blocks. Nil when there is no such file.
  static func realPath(_ path: String) -> String? {
    guard let real = realpath(path, nil) else { return nil }
    defer { free(real) }
    return String(cString: real)
  }

  /// Blocks. Fails if a part of the path has become a link.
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
