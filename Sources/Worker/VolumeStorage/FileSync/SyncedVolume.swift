import ClusterModel
import Crypto
import Foundation
import SystemPackage

/// Reads and changes a volume's files for a `FileSync`. Every call blocks. Beside the data it keeps:
///
///     ID/sent.json   the base: the client's files as they were last sent
///     ID/incoming/   new files, until they are renamed into place
struct SyncedVolume {
  /// The most entries that a scan reads. A database's directory can have many, since it is compared as a whole.
  private static let mostEntries = 100_000

  /// The volume's directory, `ID/`.
  let path: String

  private var data: ConfinedDirectory { ConfinedDirectory(root: "\(path)/data") }
  private var incoming: String { "\(path)/incoming" }

  /// The files as last sent; nil if that record is missing or damaged. Every difference then counts as a conflict.
  var base: FileTree? { FileTree.decoded(fromFile: "\(path)/sent.json") }

  func setBase(_ base: FileTree) throws {
    try JSONEncoder().encode(base).write(to: URL(filePath: "\(path)/sent.json"), options: .atomic)
    try flushFileSystem(of: path)
  }

  func plan(_ sync: FileSync) throws -> SyncPlan {
    // A new, empty volume has no record of sent files. Treat the record as empty, not unknown: no data can be lost.
    let base = try self.base ?? (data.names(in: "").isEmpty ? [:] : nil)
    return SyncPlan(sync, base: base, cluster: try scan(sync, base: base ?? [:]))
  }

  /// Scans only the paths that the plan depends on: a volume may hold far more than was sent.
  private func scan(_ sync: FileSync, base: FileTree) throws -> FileTree {
    let databases = DatabaseFiles.directories(in: sync.files).union(DatabaseFiles.directories(in: base))
    var pending = Array(Set(sync.files.keys).union(base.keys))
    pending += pending.flatMap { path in
      let owner = DatabaseFiles.owner(ofJournal: path) ?? path
      return [owner] + DatabaseFiles.journalSuffixes.map { owner + $0 }
    }
    if databases.contains("") { pending += try data.names(in: "") }
    var tree: FileTree = [:]
    while let path = pending.popLast() {
      guard tree[path] == nil, sync.rule(for: path) != .skip, let status = try data.status(of: path) else { continue }
      tree[path] = try describe(path, status, sizes: [sync.files[path]?.size, base[path]?.size])
      let isWhole = { (path: String) in databases.contains(path) || (sync.files[path]?.kind ?? .directory) != .directory
      }
      if tree[path]?.kind == .directory, path.treePaths.contains(where: isWhole) {
        pending += try data.names(in: path).map { "\(path)/\($0)" }
      }
      guard tree.count + pending.count <= Self.mostEntries else {
        throw WarrenError(.failedPrecondition, "the volume has too many files at \(path.quoted) to compare them")
      }
    }
    return tree
  }

  /// - Parameter sizes: the sizes of the versions to compare with. A file of any other size is not read.
  private func describe(_ path: String, _ status: stat, sizes: [Int64?]) throws -> SyncedFile {
    switch status.st_mode & S_IFMT {
    case S_IFDIR: return SyncedFile(.directory)
    case S_IFLNK: return SyncedFile(.link, digest: try data.target(ofLink: path))
    case S_IFREG:
      let size = Int64(status.st_size)
      let bytes = sizes.contains(size) ? try data.contents(of: path, atMost: Int(size) + 1) : nil
      return SyncedFile(.file, size: size, digest: bytes.map(Self.digest) ?? "")
    default: return SyncedFile(.other)
    }
  }

  static func digest(of bytes: Data) -> String { Data(SHA256.hash(data: bytes)).base64EncodedString() }

  /// Writes the request's files to a staging directory outside the volume's data, so that a full disk cannot leave the
  /// volume half updated.
  /// - Returns: the staged files, keyed by their destination path.
  func stage(_ sync: FileSync, _ contents: Data) throws -> [String: String] {
    discardStaged()
    try checked(mkdir(incoming, 0o700))
    var staged: [String: String] = [:]
    var rest = contents
    for (index, path) in sync.contents.enumerated() {
      let bytes = rest.prefix(Int(sync.files[path]?.size ?? 0))
      rest = rest.dropFirst(bytes.count)
      guard Self.digest(of: bytes) == sync.files[path]?.digest else {
        throw WarrenError(.invalidArgument, "\(path.quoted) arrived incomplete; deploy again")
      }
      try bytes.write(to: URL(filePath: "\(incoming)/\(index)"))
      staged[path] = "\(incoming)/\(index)"
    }
    if !staged.isEmpty { try flushFileSystem(of: path) }
    return staged
  }

  func discardStaged() { try? FileManager.default.removeItem(atPath: incoming) }

  /// Saves files as hard links. These take no space, and still receive writes from a container that has the file open.
  func save(_ paths: [String], in directory: String) throws {
    let copy = ConfinedDirectory(root: directory)
    for path in paths {
      try data.inParent(of: path) { from, name in
        let status = try ConfinedDirectory.status(from, name)
        try copy.inParent(of: path, creates: true) { to, _ in
          if status.st_mode & S_IFMT == S_IFDIR {
            try ConfinedDirectory.makeDirectory(name, in: to, mode: status.st_mode, owner: status)
          } else {
            try checked(linkat(from, name, to, name, 0))
          }
        }
      }
    }
    try flushFileSystem(of: path)
  }

  func apply(_ plan: SyncPlan, of sync: FileSync, staged: [String: String]) throws {
    let old = base ?? [:]
    for path in plan.removals { try remove(path) }
    for path in plan.report.written {
      guard let file = sync.files[path] else { continue }
      try data.inParent(of: path, creates: true) { parent, name in
        if file.kind == .directory { return try ConfinedDirectory.makeDirectory(name, in: parent, mode: file.mode) }
        let source = staged[path] ?? "\(incoming)/link"
        if file.kind == .link { try checked(symlink(file.digest, source)) }
        let replaced = try? ConfinedDirectory.status(parent, name)
        let owner = try replaced ?? ConfinedDirectory.status(parent, ".")
        try checked(lchown(source, owner.st_uid, owner.st_gid))
        if file.kind == .file { try checked(chmod(source, Self.mode(of: file, was: old[path], replacing: replaced))) }
        try checked(renameat(AT_FDCWD, source, parent, name))
      }
    }
    // Flush first: the record of sent files must not reach the disk before the files themselves.
    if !plan.report.written.isEmpty || !plan.removals.isEmpty { try flushFileSystem(of: path) }
    try setBase(plan.base)
  }

  /// The mode for a written file. It keeps the replaced file's mode, unless the client has changed the executable bit.
  private static func mode(of file: SyncedFile, was old: SyncedFile?, replacing replaced: stat?) -> UInt32 {
    guard let replaced, replaced.st_mode & S_IFMT == S_IFREG else { return file.mode & 0o777 }
    let isChanged = old.map { ($0.mode ^ file.mode) & 0o100 != 0 } ?? false
    return isChanged ? replaced.st_mode & 0o666 | file.mode & 0o111 : replaced.st_mode & 0o777
  }

  private func remove(_ path: String) throws {
    guard let status = try data.status(of: path) else { return }
    let flags = status.st_mode & S_IFMT == S_IFDIR ? AT_REMOVEDIR : 0
    do { try data.inParent(of: path) { _ = try checked(unlinkat($0, $1, flags)) } } catch Errno.directoryNotEmpty {
      // Keep the directory, because it holds files that were added in the cluster.
    }
  }
}
