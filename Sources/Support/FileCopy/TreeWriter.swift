import Glibc
import SystemPackage

/// Creates the members of an archive below a directory, without following links.
struct TreeWriter {
  private struct Level {
    var name: RawPath
    var inode: Inode
    /// The attributes to set once the directory's entries are written. Setting them earlier would not work: the mode
    /// may forbid writing, and each new entry changes the modification time.
    var member: TarMember?
  }

  private struct OpenFile {
    var member: TarMember
    var entry: StagedEntry
    var content: StagedEntry.File
    var written = 0
  }

  private let top: Inode
  private let ownership: TreeExtractor.Ownership
  /// The open directories along the path to the latest member, not including `top`.
  private var levels: [Level] = []
  private var file: OpenFile?
  private var replacements: Replacements
  /// A directory on each device that was written to.
  private(set) var fileSystems: [UInt: Inode] = [:]

  init(top: Inode, ownership: TreeExtractor.Ownership, flush: TreeExtractor.Flush?) {
    replacements = Replacements(flushFileSystem: flush)
    self.top = top
    self.ownership = ownership
    fileSystems[top.status.st_dev] = top
  }

  /// - Parameters:
  ///   - path: relative to `top`. An empty path means `top` itself, whose attributes are not changed.
  ///   - original: the path that a hard link refers to.
  mutating func add(_ member: TarMember, at path: [RawPath], original: [RawPath]) throws {
    // A link may refer to a file that is still waiting for its name.
    if member.kind != .file || !replacements.hasRoom(for: member.size) { try replacements.commit() }
    if member.kind == .directory {
      _ = try enter(path[...])
      if !levels.isEmpty { levels[levels.count - 1].member = member }
      return
    }
    guard let name = path.last else { throw Errno.isDirectory }
    let directory = try enter(path.dropLast())
    let entry = try StagedEntry(name, in: directory)
    let temporary = entry.temporary.cString
    switch member.kind {
    case .file:
      file = OpenFile(member: member, entry: entry, content: try entry.createFile())
      return try write([])
    case .hardLink:
      let parent = try original.dropLast().reduce(top) { try $0.entry($1, ofKind: .directory) }
      defer { withExtendedLifetime(parent) {} }
      try Errno.check(linkat(parent.descriptor, (original.last ?? .dot).cString, directory.descriptor, temporary, 0))
      return try entry.commit()
    case .symbolicLink: try Errno.check(symlinkat(member.link.cString, directory.descriptor, temporary))
    case .pipe: try Errno.check(mkfifoat(directory.descriptor, temporary, 0o600))
    default: throw Errno.notSupported
    }
    try directory.entry(entry.temporary, ofKind: member.kind).takeAttributes(of: member, owner: owner(of: member))
    try entry.commit()
  }

  /// Writes a piece of the latest member's content. After the last byte, the file gets its final name.
  mutating func write(_ bytes: ArraySlice<UInt8>) throws {
    guard var open = file.take() else { return }
    open.written += try FileDescriptor(rawValue: open.content.inode.descriptor).writeAll(bytes)
    if open.written < open.member.size {
      file = open
      return
    }
    try open.content.inode.takeAttributes(of: open.member, owner: owner(of: open.member))
    guard open.entry.replaces else { return try open.entry.commit(open.content) }
    try replacements.add(open.entry, open.content, size: open.written)
  }

  /// Sets the attributes of the open directories, and discards an incomplete file.
  mutating func finish() throws {
    file = nil
    try replacements.commit()
    _ = try enter([])
  }

  private mutating func enter(_ path: ArraySlice<RawPath>) throws -> Inode {
    if path.count > Inode.mostDepth { throw Errno.fileNameTooLong }
    let shared = zip(levels, path).prefix { $0.name == $1 }.count
    if shared < max(levels.count, path.count) { try replacements.commit() }
    while levels.count > shared, let level = levels.popLast() {
      if let member = level.member { try level.inode.takeAttributes(of: member, owner: owner(of: member)) }
    }
    for name in path.dropFirst(shared) {
      let parent = levels.last?.inode ?? top
      let isNew = mkdirat(parent.descriptor, name.cString, 0o700) == 0
      if !isNew, errno != EEXIST { throw Errno(rawValue: errno) }
      let inode = try parent.entry(name, ofKind: .directory)
      // Default attributes, in case the archive does not list this directory.
      let implied = TarMember(name: name, kind: .directory, mode: 0o755, modified: time(nil))
      levels.append(Level(name: name, inode: inode, member: isNew ? implied : nil))
      fileSystems[inode.status.st_dev] = inode
    }
    return levels.last?.inode ?? top
  }

  private func owner(of member: TarMember) -> FileOwner? {
    switch ownership {
    case .caller: nil
    case .archive: member.owner
    case .fixed(let owner): owner
    }
  }
}
