import CLinux
package import ClusterModel
import Foundation

/// The directories that hold a node's volumes:
///
///     ID/name         the volume's name, in case the cluster loses its record
///     ID/record.json  a `StoredRecord`; absent if Warren 0.2.0 created the volume
///     ID/data/        the directory that containers mount
///     ID.partial/     a volume that is being created
///     ID.trash/       a volume in the trash; its file `age` counts the seconds that it has spent there
///     ID.deleted/     a volume that is being deleted
///     ID.copy/        a point-in-time copy; ID.dump/ holds a dump. See `CopyStore`
///     GROUP.replica/  a standby of another node's volumes. See `ReplicaStore`, also for GROUP.sent and GROUP.verified
///     ID.filling      a marker that exists while an image's files are being copied into the volume
///
/// `ID/` is created and removed by a single rename.
package struct VolumeDirectories: Sendable {
  package let root: String
  let notesRoot: String
  /// The unfinished directories that a crash left. They are listed once, before any new work begins.
  private let leftovers: [String]

  /// - Parameter notesRoot: the directory of `PathNotes`; nil means `root`. A node uses a separate directory for the
  ///   notes, because they are used to detect a missing data disk, and `root` may be on that disk.
  package init(root: String, notesRoot: String? = nil) {
    self.root = root
    self.notesRoot = notesRoot ?? root
    leftovers = Self.names(in: root).filter { $0.hasSuffix(".partial") || $0.hasSuffix(".deleted") }
  }

  package var trash: VolumeTrash { VolumeTrash(directories: self) }

  package func removeLeftovers() async throws {
    for name in leftovers { try await Program.removeTree("\(root)/\(name)") }
  }

  /// - Throws: `invalidArgument` for an id that is not a plain file name.
  func path(_ id: String) throws(WarrenError) -> String {
    guard !id.isEmpty, id.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }) else {
      throw WarrenError(.invalidArgument, "\(id.quoted) is not the id of a volume; see: warren volume list")
    }
    return "\(root)/\(id)"
  }

  package func data(_ id: String) throws(WarrenError) -> String { "\(try path(id))/data" }
  func exists(_ id: String) -> Bool { (try? data(id)).map(FileManager.default.fileExists) ?? false }

  package func list(_ only: String?, withSizes: Bool) async -> [VolumeCopy] {
    let ids = (only.map { [$0] } ?? Self.names(in: root)).filter(exists).sorted()
    let copies = ids.map { id in
      var copy = Self.describe(id, at: "\(root)/\(id)")
      // A crash can leave `deletedAt` set for a directory that is not in the trash.
      copy.deletedAt = nil
      return copy
    }
    return withSizes ? await measure(copies) : copies
  }

  static func describe(_ id: String, at path: String) -> VolumeCopy {
    var copy = record(id, at: path).copy(id)
    copy.isEmpty = (try? firstNames(1, in: "\(path)/data"))?.isEmpty == true
    return copy
  }

  private static func record(_ id: String, at path: String) -> StoredRecord {
    if let record = StoredRecord.read("\(path)/record.json") { return record }
    let name = (try? String(contentsOfFile: "\(path)/name", encoding: .utf8)) ?? id
    return StoredRecord(name: name.clipped(toBytes: 256))
  }

  /// Changes a volume's record. Ignores write errors, so that a full disk blocks neither task starts nor deletions.
  func update(_ id: String, _ change: (inout StoredRecord) -> Void) async {
    guard let path = try? path(id) else { return }
    var record = Self.record(id, at: path)
    change(&record)
    let file = "\(path)/record.json"
    guard record != StoredRecord.read(file) else { return }
    // Write in an unstructured task, so that a cancelled caller still waits and two writes never overlap.
    await Task { [record] in try? await onOwnThread { try record.write(to: file) } }.value
  }

  /// Returns `copies` with `sizeBytes` set, unless measuring times out. Each copy's directory is its id plus `suffix`.
  func measure(_ copies: [VolumeCopy], suffix: String = "") async -> [VolumeCopy] {
    if copies.isEmpty { return [] }
    let paths = copies.map { "\(root)/\($0.dataID)\(suffix)/data" }
    let arguments = ["--block-size=1", "--one-file-system", "--null", "--summarize", "--files0-from=-"]
    let list = paths.joined(separator: "\0")
    // du exits with 1 when a file disappears.
    let text = try? await withDeadline(.seconds(10)) {
      try await Program.text("du", arguments, to: "measure volumes", tolerating: 1, input: list)
    }
    let rows = (text ?? "").split(separator: "\0").map { $0.split(separator: "\t", maxSplits: 1) }
    let sizes: [String: Int64] = rows.reduce(into: [:]) { sizes, row in
      if row.count == 2 { sizes[String(row[1])] = Int64(row[0]) }
    }
    return zip(copies, paths).map { copy, path in
      var copy = copy
      copy.sizeBytes = sizes[path]
      return copy
    }
  }

  /// Creates a volume's directory atomically and durably. `fill` receives the path of the `data` subdirectory.
  func make(_ id: String, name: String, fill: (String) async throws -> Void = { _ in }) async throws {
    let partial = "\(root)/\(VolumeID.random()).partial"
    let final = try path(id)
    do {
      try createDirectories(partial, mode: 0o700)
      try FileManager.default.createDirectory(
        atPath: "\(partial)/data", withIntermediateDirectories: false, attributes: [.posixPermissions: 0o755])
      try Data(name.utf8).write(to: URL(filePath: "\(partial)/name"))
      try await fill("\(partial)/data")
      try await Self.sync(["\(partial)/name", "\(partial)/data", partial])
      try Task.checkCancellation()
      guard rename(partial, final) == 0 else { throw POSIXError.last }
      try await Self.sync([root, "\(root)/.."])
    } catch {
      // A separate task, so that the cleanup also runs after a cancellation.
      await Task { try? await Program.removeTree(partial) }.value
      if error is WarrenError || error is CancellationError { throw error }
      let isFull = (error as? CocoaError)?.code == .fileWriteOutOfSpace || (error as? POSIXError)?.code == .ENOSPC
      let reason =
        isFull ? "the node's disk is full; free some space" : "\(error.localizedDescription); check that disk"
      throw WarrenError(
        isFull ? .resourceExhausted : .failedPrecondition, "cannot make volume \(name) in \(root); \(reason)",
        cause: error)
    }
  }

  package func export(_ id: String, mayChange: Bool, to write: ArchiveWriter) async throws {
    try await Tar.archive(try existing(id), mayChange: mayChange, to: write)
  }

  /// - Returns: remarks about the archive, for the user.
  @discardableResult
  package func `import`(_ request: VolumeImport, from archive: @escaping ArchiveSource) async throws -> [String] {
    let replaced = try request.replaces.map { exists($0) ? try data($0) : "\(try trash.path($0))/data" }
    var remarks: [String] = []
    do {
      try await make(request.volume.dataID, name: request.volume.name) { data in
        let unpacked = UnpackedArchive(directory: data, summary: try await Tar.extract(archive, into: data))
        remarks = try unpacked.arrange(stripping: request.stripComponents, replacing: replaced)
        try await onOwnThread { try StoredRecord(request.volume).write(to: "\(data)/../record.json") }
        try await Self.syncFileSystem(of: data)
      }
    } catch let error as WarrenError where error.code == .resourceExhausted {
      guard let advice = await trash.advice() else { throw error }
      throw WarrenError(.resourceExhausted, "\(error.message); \(advice)")
    }
    return remarks
  }

  package func checksum(_ id: String) async throws -> String { try await Tar.checksum(of: try existing(id)) }

  /// Deletes the data with this id, even from the trash. If the id is that of a host path, deletes its `PathNotes`.
  package func delete(_ id: String) async throws {
    let path = try path(id)
    unlink("\(path).filling")
    unlink(try PathNotes(directories: self).file(id))
    unlink(try InnerMounts(of: id, in: self).file)
    try unmountOverlay(of: id)
    try await discard(path)
    try await discard(try trash.path(id))
  }

  /// Renames a directory to a temporary name, and then deletes it. Returns false if the directory did not exist.
  @discardableResult
  func discard(_ path: String) async throws -> Bool {
    let aside = "\(root)/\(VolumeID.random()).deleted"
    guard rename(path, aside) == 0 else {
      if errno == ENOENT { return false }
      throw WarrenError(
        .failedPrecondition, "cannot delete \(path); \(String(cString: strerror(errno))); check that disk")
    }
    try await Task { try await Program.removeTree(aside) }.value
    return true
  }

  private func existing(_ id: String) throws(WarrenError) -> String {
    if exists(id) { return try data(id) }
    throw WarrenError(
      .dataLoss,
      "the volume's data is not in \(try path(id)) on its node; look for an unknown volume in 'warren volume list'")
  }

  static func names(in directory: String) -> [String] {
    (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
  }

  static func ids(in directory: String, suffix: String) -> [String] {
    names(in: directory).filter { $0.hasSuffix(suffix) }.map { String($0.dropLast(suffix.count)) }
  }

  static func sync(_ paths: [String]) async throws { try await onOwnThread { try syncBlocking(paths) } }

  static func syncBlocking(_ paths: [String]) throws {
    for path in paths {
      let descriptor = open(path, O_RDONLY | O_CLOEXEC)
      defer { close(descriptor) }
      guard descriptor >= 0, fsync(descriptor) == 0 else { throw syncFailure(path, errno) }
    }
  }

  static func syncFileSystem(of directory: String) async throws {
    let code = try await onOwnThread { clinux_sync_file_system(directory) }
    if code != 0 { throw syncFailure(directory, code) }
  }

  private static func syncFailure(_ path: String, _ code: Int32) -> WarrenError {
    WarrenError(
      code == ENOSPC ? .resourceExhausted : .failedPrecondition,
      "cannot write \(path) to its disk; \(String(cString: strerror(code))); check that disk")
  }
}
