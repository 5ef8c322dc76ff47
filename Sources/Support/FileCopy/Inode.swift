import Glibc
import SystemPackage

/// An open file, directory or link. The descriptor refers to the same object even after a rename.
package final class Inode: Sendable {
  /// `O_PATH`, which Swift's Glibc module lacks. With this flag, opening a device or a pipe has no side effect.
  package static let pathOnly: Int32 = 0o10_000_000
  /// The maximum depth of a directory tree. It is limited because each level keeps a descriptor open.
  package static let mostDepth = 200

  package let descriptor: Int32
  /// The status at the time of opening.
  let status: stat

  /// - Parameter descriptor: the result of open(2). This object takes ownership and closes it.
  package init(_ descriptor: Int32) throws {
    try Errno.check(descriptor)
    var status = stat()
    let failure = fstat(descriptor, &status) == 0 ? nil : Errno(rawValue: errno)
    self.descriptor = descriptor
    self.status = status
    if let failure { throw failure }
  }

  deinit { close(descriptor) }

  var kind: TarMember.Kind {
    switch status.st_mode & S_IFMT {
    case S_IFREG: .file
    case S_IFDIR: .directory
    case S_IFLNK: .symbolicLink
    case S_IFIFO: .pipe
    default: .other
    }
  }

  /// A path to this object, for system calls that do not accept an `O_PATH` descriptor.
  package var path: String { "/proc/self/fd/\(descriptor)" }

  /// An entry of this directory, or nil. A link is not followed.
  package func entry(_ name: RawPath) throws -> Inode? {
    do {
      return try Inode(openat(descriptor, name.cString, Self.pathOnly | O_NOFOLLOW | O_CLOEXEC))
    } catch Errno.noSuchFileOrDirectory { return nil }
  }

  func entry(_ name: RawPath, ofKind kind: TarMember.Kind) throws -> Inode {
    guard let found = try entry(name) else { throw Errno.noSuchFileOrDirectory }
    guard found.kind == kind else { throw kind == .directory ? Errno.notDirectory : Errno.fileExists }
    return found
  }

  /// Identifies the mount through which this object was opened. See proc_pid_fdinfo(5).
  func mountID() throws -> String? {
    let file = try FileDescriptor.open("/proc/self/fdinfo/\(descriptor)", .readOnly, options: .closeOnExec)
    defer { try? file.close() }
    var bytes = [UInt8](repeating: 0, count: 256)
    let count = try bytes.withUnsafeMutableBytes { try file.read(into: $0) }
    let lines = String(decoding: bytes.prefix(count), as: UTF8.self).split(separator: "\n")
    return lines.first { $0.hasPrefix("mnt_id:") }.map(String.init)
  }

  /// The start of a regular file, as text.
  package func text(atMost limit: Int) throws -> String {
    guard kind == .file else { throw Errno.invalidArgument }
    let file = try withExtendedLifetime(self) { try FileDescriptor.open(path, .readOnly, options: .closeOnExec) }
    defer { try? file.close() }
    var bytes = [UInt8](repeating: 0, count: limit)
    let count = try bytes.withUnsafeMutableBytes { try file.read(into: $0) }
    return String(decoding: bytes.prefix(count), as: UTF8.self)
  }

  package func linkTarget() throws -> RawPath {
    var buffer = RawPath(repeating: 0, count: Int(PATH_MAX))
    let count = readlinkat(descriptor, "", &buffer, Int(PATH_MAX))
    try Errno.check(Int32(count))
    return Array(buffer.prefix(count))
  }

  func forEachName(_ body: (RawPath) async throws -> Void) async throws {
    guard let directory = opendir(path) else { throw Errno(rawValue: errno) }
    defer { closedir(directory) }
    while let name = try Self.nextName(in: directory) {
      if name != .dot, name != .dotDot { try await body(name) }
    }
  }

  package func names() throws -> [RawPath] { try withExtendedLifetime(self) { try Self.names(in: path) } }

  package static func names(in path: String) throws -> [RawPath] {
    guard let directory = opendir(path) else { throw Errno(rawValue: errno) }
    defer { closedir(directory) }
    var names: [RawPath] = []
    while let name = try Self.nextName(in: directory) {
      if name != .dot, name != .dotDot { names.append(name) }
    }
    return names
  }

  private static func nextName(in directory: OpaquePointer) throws -> RawPath? {
    errno = 0
    guard let start = readdir(directory)?.pointer(to: \.d_name.0) else {
      if errno == 0 { return nil }
      throw Errno(rawValue: errno)
    }
    return Array(UnsafeRawBufferPointer(start: start, count: strlen(start)))
  }

  /// - Parameter owner: the new owner. If nil, the owner is unchanged and the set-uid and set-gid bits are dropped,
  ///   because the archive meant them for another owner.
  func takeAttributes(of member: TarMember, owner: FileOwner?) throws {
    if let owner, owner != FileOwner(uid: status.st_uid, gid: status.st_gid) {
      let emptyPath: Int32 = 0x1000
      try Errno.check(fchownat(descriptor, "", owner.uid, owner.gid, emptyPath | AT_SYMLINK_NOFOLLOW))
    }
    if kind == .symbolicLink { return }
    try Errno.check(chmod(path, owner == nil ? member.mode & 0o1777 : member.mode))
    let time = timespec(tv_sec: member.modified, tv_nsec: 0)
    try Errno.check(utimensat(AT_FDCWD, path, [time, time], 0))
  }
}
