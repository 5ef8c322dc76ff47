package import ClusterModel
import Glibc
import SystemPackage

/// Writes a file or a directory as a tar archive. Sockets and devices in a directory are left out.
package struct TreeArchiver {
  private static let pieceBytes = 256 << 10
  /// The maximum number of hard-linked files to track. Beyond it, hard links are archived as copies.
  private static let mostHardLinks = 10_000

  private let root: FileRoot
  private var buffer: [UInt8] = []
  /// The first name under which each hard-linked file was archived, by device and inode.
  private var firstNames: [[UInt]: RawPath] = [:]

  /// Returns the name that `path` has inside its archive. The name `.` means only the directory's contents.
  package static func name(of path: String) -> String {
    let last = RawPath(path.utf8).components.last ?? .dot
    return last == .dotDot ? "." : last.text
  }

  package static func archive(_ source: CopySource, in root: FileRoot, to write: ArchiveWriter) async throws {
    try await BlockingExecutor.run {
      var archiver = TreeArchiver(root: root)
      try await archiver.add(try find(source, in: root), as: RawPath(name(of: source.path).utf8), depth: 0, write)
      try await write(archiver.buffer + TarMember.endOfArchive)
    }
  }

  private static func find(_ source: CopySource, in root: FileRoot) throws -> Inode {
    do {
      let location = try root.locate(source.path, followsLink: source.followsLink)
      guard let inode = location.inode else { throw Errno.noSuchFileOrDirectory }
      if inode.kind == .other { throw Errno.notSupported }
      return inode
    } catch let error as Errno { throw error.failure(to: "read \(source.path.quoted) \(root.place)") }
  }

  private mutating func add(_ inode: Inode, as name: RawPath, depth: Int, _ write: ArchiveWriter) async throws {
    do {
      if depth >= Inode.mostDepth { throw Errno.fileNameTooLong }
      let member = try member(for: inode, named: name)
      try await append(member.header, write)
      if member.size > 0 { try await addContent(of: inode, as: member, write) }
      guard member.kind == .directory else { return }
      try await inode.forEachName { entry in
        guard !root.hides(entry, in: inode), let child = try inode.entry(entry), child.kind != .other else { return }
        try await add(child, as: member.name + entry, depth: depth + 1, write)
      }
    } catch let error as Errno { throw error.failure(to: "read \(name.text.quoted) \(root.place)") }
  }

  private mutating func member(for inode: Inode, named name: RawPath) throws -> TarMember {
    let status = inode.status
    var member = TarMember(name: name, kind: inode.kind)
    member.mode = status.st_mode & 0o7777
    member.owner = FileOwner(uid: status.st_uid, gid: status.st_gid)
    member.modified = status.st_mtim.tv_sec
    if inode.kind == .directory { member.name.append(RawPath.slash) }
    if inode.kind == .symbolicLink { member.link = try inode.linkTarget() }
    guard inode.kind == .file else { return member }
    let identity = [status.st_dev, status.st_ino]
    if status.st_nlink > 1, let first = firstNames[identity] {
      member.kind = .hardLink
      member.link = first
    } else {
      member.size = status.st_size
      if status.st_nlink > 1, firstNames.count < Self.mostHardLinks { firstNames[identity] = name }
    }
    return member
  }

  private mutating func addContent(of inode: Inode, as member: TarMember, _ write: ArchiveWriter) async throws {
    let file = try withExtendedLifetime(inode) { try FileDescriptor.open(inode.path, .readOnly, options: .closeOnExec) }
    defer { try? file.close() }
    var left = member.size
    while left > 0 {
      let wanted = min(left, Self.pieceBytes)
      let piece = try [UInt8](unsafeUninitializedCapacity: wanted) { bytes, count in
        count = try file.read(into: UnsafeMutableRawBufferPointer(start: bytes.baseAddress, count: wanted))
      }
      if piece.isEmpty {
        throw WarrenError(
          .failedPrecondition,
          "\(member.name.text.quoted) \(root.place) shrank while it was read; stop what writes to it, then copy again")
      }
      left -= piece.count
      try await append(piece, write)
    }
    buffer += member.padding
  }

  /// Buffers the bytes and writes them in large pieces, because each piece becomes one gRPC message.
  private mutating func append(_ bytes: [UInt8], _ write: ArchiveWriter) async throws {
    try Task.checkCancellation()
    if buffer.isEmpty { buffer = bytes } else { buffer += bytes }
    if buffer.count >= Self.pieceBytes { try await write(exchange(&buffer, with: [])) }
  }
}
