package import ClusterModel
import Foundation
import SystemPackage

/// Puts fetched snapshots on a node's disks. Calls with the same id must not overlap.
package struct RestoredData: Sendable {
  /// Writes the top-level file or directory of a snapshot into `directory`.
  package typealias Download = (_ directory: String) async throws -> Void

  /// The name of a marker file beside a volume's `data`. It marks a volume that stands for a single file rather than a
  /// directory.
  private static let fileMark = "single-file"

  private let directories: VolumeDirectories

  package init(directories: VolumeDirectories) { self.directories = directories }

  /// Creates a volume's directory from a snapshot. The directory appears atomically.
  package func makeVolume(_ fetch: SnapshotFetch, download: Download) async throws {
    try await directories.make(fetch.volume.dataID, name: fetch.volume.name) { data in
      let parent = FilePath(data).removingLastComponent().string
      let top = try await Self.fetch(fetch, in: parent, allowsFile: Self.isPlainName(fetch.fileName), download)
      let isNested = fileType(of: top) != S_IFDIR || fetch.isScratch && Self.isPlainName(fetch.fileName)
      try checked(rename(top, isNested ? "\(data)/\(fetch.fileName)" : data))
      try await Program.removeTree("\(parent)/fetched")
      try await onOwnThread { try StoredRecord(fetch.volume).write(to: "\(parent)/record.json") }
      try await VolumeDirectories.syncFileSystem(of: data)
    }
  }

  /// Makes a volume's directory out of a point-in-time copy, which is moved there.
  package func makeVolume(_ clone: DataClone, fromCopyAt path: String) async throws {
    try await directories.make(clone.target.dataID, name: clone.target.name) { data in
      let keepsName = clone.fileName.isEmpty && fileType(of: path) != S_IFDIR
      let name = keepsName ? FilePath(Self.resolved(clone.source.hostPath ?? "")).lastComponent?.string : clone.fileName
      try checked(rename(path, name.flatMap { Self.isPlainName($0) ? "\(data)/\($0)" : nil } ?? data))
      if keepsName { try Self.markAsFile("\(data)/..") }
      try await onOwnThread { try StoredRecord(clone.target).write(to: "\(data)/../record.json") }
    }
  }

  /// Downloads a snapshot into a staging directory beside the path to restore. After a failure, `undo` removes it.
  /// - Parameter writers: maps each path that services write to, to the name of one of those services.
  package func stagePath(_ fetch: SnapshotFetch, writers: [String: String], download: Download) async throws {
    let staged = try await blocking(fetch.volume.path) { try prepare(fetch, writers: writers) }
    let top = try await Self.fetch(fetch, in: staged.work, allowsFile: !staged.isMountPoint, download)
    try await blocking(staged.path) { try staged.take(top) }
    try await VolumeDirectories.syncFileSystem(of: staged.work)
  }

  /// A `Download` that takes its files from the trash. Within one file system it creates hard links, which are quick
  /// and use no extra space.
  /// - Parameter requireRoom: called with the size before the files are copied to another file system.
  package func takeFromTrash(
    _ fetch: SnapshotFetch, into directory: String, requireRoom: (Int64) throws -> Void
  ) async throws {
    let id = fetch.source.id
    let gone = WarrenError(.notFound, "the trash no longer has its copy")
    guard directories.trash.contains(id) else { throw gone }
    var source = "\(try directories.trash.path(id))/data"
    if fileType(of: "\(source)/../\(Self.fileMark)") != nil, let name = VolumeDirectories.names(in: source).first {
      source += "/\(name)"
    }
    let target = "\(directory)/\(fetch.source.top)"
    let arguments = ["--archive", "--no-target-directory", source, target]
    // Try a real hard link. Comparing devices is not enough, because a link between two mounts of one device fails.
    let probe = "\(directory)/.link"
    if link("\(try directories.trash.path(id))/name", probe) == 0 {
      unlink(probe)
      try await Program.run("cp", ["--link"] + arguments, to: "link the files of \(fetch.volume.name)")
    } else {
      try requireRoom(try await DiskUsage.bytes(of: source) ?? 0)
      try await Program.run("cp", ["--reflink=auto"] + arguments, to: "copy the files of \(fetch.volume.name)")
    }
    // Purging a trash entry begins by renaming it. If the entry is still there, no file was deleted during the copy.
    guard directories.trash.contains(id) else { throw gone }
  }

  /// The path that the files staged under `id` will replace.
  package func path(of id: String) throws -> String? { try staged(id)?.path }

  /// See `RestoreOperations.switchPath`.
  package func switchPath(_ id: String, _ step: PathSwitchStep, now: Timestamp) async throws -> String {
    guard let staged = try staged(id) else {
      if step != .install { return "" }
      throw WarrenError(.notFound, "the fetched files are gone from the node; try again")
    }
    var text = ""
    switch step {
    case .install:
      try await blocking(staged.path, staged.install)
      return ""
    case .undo:
      try await blocking(staged.path, staged.undo)
      try await Program.removeTree(staged.work)
    case .finish:
      text = try await trashReplaced(by: staged, now: now)
    }
    unlink(try note(id))
    return text
  }

  private func prepare(_ fetch: SnapshotFetch, writers: [String: String]) throws -> StagedPath {
    let path = try WritablePaths(directories: directories).resolve(fetch.volume.path, to: "restore").path
    let mounts = try MountTable.current().mountPoints
    var staged = StagedPath(id: fetch.volume.dataID, path: path, isMountPoint: mounts.contains(path))
    if case .trash = fetch.source { staged.keepsEmpty = true }
    if let reason = obstacle(to: staged, of: fetch, mounts: mounts, writers: writers) {
      throw WarrenError(.failedPrecondition, "\(path) cannot be replaced; \(reason)")
    }
    try createDirectories(directories.notesRoot, mode: 0o700)
    try replaceFile(try note(staged.id), with: JSONEncoder().encode(staged))
    try createDirectories(staged.directory, mode: 0o755)
    try checked(mkdir(staged.work, 0o700))
    return staged
  }

  private func obstacle(
    to staged: StagedPath, of fetch: SnapshotFetch, mounts: [String], writers: [String: String]
  ) -> String? {
    let path = staged.path
    let (repository, way) =
      switch fetch.source {
      case .backup(_, let access): ([access.repository], "restore it with --as NEW")
      case .trash(let id): ([String](), "get its copy with 'warren volume undelete \(id)'")
      }
    let own = ([directories.root] + repository).filter { $0.hasPrefix("/") }.map(Self.resolved)
    if let inner = (own + mounts.filter { $0 != path }).first(where: { $0.isWithin(path) }) {
      return "it contains \(inner), which must stay; \(way), and copy the files"
    }
    let notes = PathNotes(directories: directories).all().values.filter { $0.path == fetch.volume.path }
    if let point = notes.max(by: { $0.usedAt ?? 0 < $1.usedAt ?? 0 })?.mountPoint, !mounts.contains(point) {
      return "its disk is not mounted; mount one at \(point), or deploy again to use the path without it"
    }
    // Refuse while a container writes to this directory: it could plant a symbolic link where restic, as root, will
    // write.
    if let writer = writers.first(where: { staged.directory.isWithin(Self.resolved($0.key)) })?.value {
      return "the files have to be fetched into \(staged.directory), which \(writer) writes to; "
        + "run 'warren service stop \(writer)' first"
    }
    if fetch.requiresEmptyPath, fileType(of: path) != nil, (try? StagedPath.entries(of: path))?.isEmpty != true {
      return "it has files already; use them with 'warren volume release \(fetch.volume.name)', "
        + "or replace them with 'warren backup restore \(fetch.volume.name)'"
    }
    return nil
  }

  /// Moves the replaced files to the trash, and returns a message that says where they are; empty if there were none.
  private func trashReplaced(by staged: StagedPath, now: Timestamp) async throws -> String {
    let entry = "\(staged.old)/\(staged.name)"
    let source = !staged.isMountPoint && fileType(of: entry) == S_IFDIR ? entry : staged.old
    var volume = VolumeCopy(dataID: staged.id, name: ClusterVolume.Origin(project: "replaced", path: staged.path).name)
    volume.deletedAt = now
    let isFile = !staged.isMountPoint && fileType(of: entry) == S_IFREG
    let subject = "the earlier files of \(staged.path)"
    if !directories.trash.contains(staged.id), fileType(of: source) != nil,
      try staged.keepsEmpty == true || !firstNames(1, in: source).isEmpty,
      try await !move(source, into: volume)
    {
      return "\(subject) are in \(source), because the disk of the trash has no room for them; "
        + "delete \(staged.work) when you no longer need them"
    }
    if isFile, directories.exists(staged.id) { try Self.markAsFile(try directories.path(staged.id)) }
    if directories.exists(staged.id) { try await directories.trash.add(volume) }
    try await Program.removeTree(staged.work)
    guard directories.trash.contains(staged.id) else { return "" }
    return "\(subject) are in the trash for 7 days; to get them as a volume: warren volume undelete \(staged.id)"
  }

  /// Moves the directory into a volume, or copies it if it is on another file system.
  /// - Returns: false if copying would leave so little free space that the trash would be emptied automatically.
  private func move(_ source: String, into volume: VolumeCopy) async throws -> Bool {
    // Create an empty volume first and then rename the files into it, because a failed `make` would delete the files.
    if !directories.exists(volume.dataID) { try await directories.make(volume.dataID, name: volume.name) }
    if rename(source, try directories.data(volume.dataID)) == 0 { return true }
    try await directories.delete(volume.dataID)
    let usage = try await DiskUsage.bytes(of: source)
    var disk = statvfs()
    guard let size = usage.map({ UInt(clamping: $0) }), statvfs(directories.root, &disk) == 0,
      disk.f_bavail * disk.f_frsize >= size + min(disk.f_blocks * disk.f_frsize / 5, 12 << 30)
    else { return false }
    try await directories.make(volume.dataID, name: volume.name) { data in
      try await Program.run("cp", ["--archive", "--no-target-directory", source, data], to: "copy \(source)")
      try await VolumeDirectories.syncFileSystem(of: data)
    }
    return true
  }

  /// Downloads a snapshot and returns its top entry. Refuses a symbolic link, which could expose any path of the node.
  private static func fetch(
    _ fetch: SnapshotFetch, in parent: String, allowsFile: Bool, _ download: Download
  ) async throws -> String {
    let directory = "\(parent)/fetched"
    let top = "\(directory)/\(fetch.source.top)"
    let subject = "snapshot \(fetch.source.id.prefix(8))"
    if isPlainName(fetch.source.top) {
      try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: false)
      try await download(directory)
      if fileType(of: top) == S_IFDIR || fileType(of: top) == S_IFREG && allowsFile { return top }
      if fileType(of: top) == S_IFREG {
        throw WarrenError(.failedPrecondition, "\(subject) is one file, not a directory; restore it with --as NEW")
      }
    }
    throw WarrenError(.dataLoss, "\(subject) holds neither a directory nor a file; choose another with --at")
  }

  /// Runs blocking work to completion even if the caller is cancelled, so that two restore steps never overlap.
  private func blocking<Value: Sendable>(
    _ path: String, _ work: @escaping @Sendable () throws -> Value
  ) async throws -> Value {
    do { return try await Task { try await onOwnThread(work) }.value } catch let error where !(error is WarrenError) {
      let reason = (error as? Errno)?.description ?? error.localizedDescription
      throw WarrenError(.failedPrecondition, "cannot replace \(path); \(reason); check its disk")
    }
  }

  /// Creates the `fileMark` as a hard link, which also works on a full disk.
  private static func markAsFile(_ directory: String) throws {
    if link("\(directory)/name", "\(directory)/\(fileMark)") != 0, errno != EEXIST { throw Errno(rawValue: errno) }
  }

  private func note(_ id: String) throws -> String {
    _ = try directories.path(id)
    return "\(directories.notesRoot)/\(id).restore"
  }

  private func staged(_ id: String) throws -> StagedPath? {
    let file = try note(id)
    guard fileType(of: file) != nil else { return nil }
    let staged = StagedPath.decoded(fromFile: file)
    if let staged, staged.id == id, staged.path.hasPrefix("/") { return staged }
    throw WarrenError(
      .dataLoss, "\(file) is damaged; put back what \(StagedPath.prefix)\(id)/old holds, then delete that file")
  }

  /// Follows symbolic links as far as the path exists.
  private static func resolved(_ path: String) -> String {
    if let real = OriginalData.realPath(path) { return real }
    guard let name = FilePath(path).lastComponent else { return path }
    return FilePath(resolved(FilePath(path).removingLastComponent().string)).appending(name).string
  }

  private static func isPlainName(_ name: String) -> Bool {
    !["", ".", ".."].contains(name) && !name.utf8.contains { $0 == 0 || $0 == UInt8(ascii: "/") }
  }
}
