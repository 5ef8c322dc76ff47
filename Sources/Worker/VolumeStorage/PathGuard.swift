package import ClusterModel
import Foundation

/// Remembers which host paths have held data on this node, so that no task starts on such a path after its data has
/// gone missing.
package struct PathGuard: Sendable {
  /// The maximum number of paths that `survey` inspects, because each path takes a thread.
  private static let mostSurveyedPaths = 1024
  private static let mostMeasuredEntries = 2000
  private static let mostHashedBytes = 1 << 20
  private static let surveyTimeout = Duration.seconds(3)

  package let mounts = MountProbe()
  private let notes: PathNotes
  private let calls: TimedCalls
  private let surveys = TimedCalls(timeout: surveyTimeout)
  private let measurements = TimedCalls(timeout: .seconds(1))

  /// - Parameter timeout: how long to wait for a file system that does not answer; nil for the default.
  package init(directories: VolumeDirectories, timeout: Duration? = nil) {
    notes = PathNotes(directories: directories)
    calls = TimedCalls(timeout: timeout ?? VolumeMounter.mountTimeout)
  }

  /// Checks that a binding's host path still has its data. A path that has not been used yet always passes.
  /// - Throws: `dataLoss` when the path had data and is missing, or is empty because its file system is not mounted.
  package func check(_ binding: VolumeBinding, of task: ClusterTask) async throws {
    guard let path = binding.hostPath else { return }
    guard !binding.isNew || task.status.hasMountedVolumes || notes.contains(binding.dataID) else { return }
    let mountPoint = notes.read(binding.dataID).flatMap { $0.path == path ? $0.mountPoint : nil }
    let state = try await calls.run(path, "the file system of \(path)") { try Self.state(of: path) }
    let subject = binding.path.isEmpty ? "\(path), the device of volume \(binding.name)," : path
    let redeploy = "deploy again ('warren service update \(task.serviceName) --force')"
    if state == .missing {
      let isCreated = task.spec.container.mount(at: binding.target)?.createsSource == true
      throw WarrenError(
        .dataLoss,
        "\(subject) had data and is missing; its disk may not be mounted; "
          + "mount it, or \(isCreated ? redeploy : "create the path") to start with an empty one")
    }
    if state == .empty, let mountPoint, try !MountTable.current().mountPoints.contains(mountPoint) {
      throw WarrenError(
        .dataLoss,
        "\(subject) had data and is empty; its disk may not be mounted at \(mountPoint); "
          + "mount it, or \(redeploy) to start with an empty one")
    }
  }

  /// Records that the binding's host path is in use, if it has a path and that path exists.
  package func note(_ binding: VolumeBinding) async throws {
    guard let path = binding.hostPath else { return }
    let found = try await calls.run(path, "the file system of \(path)") {
      try MountTable.current().mountPoint(holding: path)
    }
    guard let found else { return }
    try await onOwnThread { [notes] in
      try notes.update(binding.dataID) { old in
        var note = StoredRecord(name: binding.name)
        note.path = path
        note.usedAt = old?.usedAt
        note.keys = old?.keys
        note.noteUse(by: binding)
        note.mountPoint = found
        note.isDevice = binding.path.isEmpty ? true : nil
        return note
      }
    }
  }

  package func hasNote(of binding: VolumeBinding) -> Bool { notes.contains(binding.dataID) }

  /// Reports the paths that this node has mounted, and the current state of `paths`. The host directory of an `o=bind`
  /// volume is listed only if its record has `keys`. Otherwise it would be mistaken for an ordinary bind mount.
  package func survey(_ paths: [String]) async -> NodeData {
    let all = notes.all()
    var data = NodeData()
    data.copies = all.filter { $0.value.isDevice != true || $0.value.keys != nil }.map { $1.copy($0) }.sorted(
      on: \.dataID)
    // A path that was recreated has several stored records. Use the most recent one.
    var lastMountPoints: [String: String] = [:]
    for note in all.values.sorted(by: { $0.usedAt ?? 0 < $1.usedAt ?? 0 }) {
      if let path = note.path { lastMountPoints[path] = note.mountPoint }
    }
    for (path, found) in await inspect(paths) {
      data.paths[path] = found.state
      data.usage[path] = found.usage
    }
    // Read the mount table after the paths were opened, since opening them triggers an automounter.
    guard data.paths.values.contains(.empty), let mounted = try? MountTable.current().mountPoints else { return data }
    for (path, state) in data.paths where state == .empty {
      if let point = lastMountPoints[path.normalisedPath], !mounted.contains(point) { data.paths[path] = .missing }
    }
    return data
  }

  private typealias Inspection = (state: NodeData.PathState, usage: NodeData.PathUsage?)

  private func inspect(_ paths: [String]) async -> [String: Inspection] {
    await withTaskGroup(of: (String, Inspection?).self) { group in
      for path in Set(paths.prefix(Self.mostSurveyedPaths)) where path.hasPrefix("/") {
        group.addTask {
          guard let state = try? await surveys.run(path, path, { try Self.state(of: path) }) else { return (path, nil) }
          guard state == .hasContent else { return (path, (state, nil)) }
          return (path, (state, try? await measurements.run(path, path) { Self.usage(of: path) }))
        }
      }
      return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
    }
  }

  /// Measures a path. This runs for every deploy, so only the first entries of a large tree are read. Blocks.
  private static func usage(of path: String) -> NodeData.PathUsage {
    var usage = NodeData.PathUsage()
    var entries = [path]
    var next = 0
    while next < entries.count {
      let entry = entries[next]
      next += 1
      var status = stat()
      guard (entry == path ? stat(entry, &status) : lstat(entry, &status)) == 0 else { continue }
      usage.modifiedAt = max(usage.modifiedAt, Timestamp(seconds: Int64(UInt32(clamping: status.st_mtim.tv_sec))))
      usage.bytes += Int64(status.st_blocks) * 512
      if status.st_mode & S_IFMT == S_IFREG {
        usage.files += 1
        if entry == path, status.st_size <= mostHashedBytes { usage.contentHash = contentHash(of: path) }
      }
      guard status.st_mode & S_IFMT == S_IFDIR, entries.count < mostMeasuredEntries else { continue }
      entries += ((try? firstNames(mostMeasuredEntries, in: entry)) ?? []).map { "\(entry)/\($0)" }
    }
    usage.isPartial = entries.count >= mostMeasuredEntries
    return usage
  }

  /// Hashes a small file with a bounded read, since a container may have replaced it with a pipe or a larger file.
  private static func contentHash(of path: String) -> UInt32? {
    let descriptor = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    return try? (file.read(upToCount: mostHashedBytes) ?? Data()).stableHash
  }

  /// Whether a path is missing, empty or has content. Blocks.
  private static func state(of path: String) throws -> NodeData.PathState {
    do {
      // A new file system counts as empty, although mkfs makes lost+found.
      return try firstNames(2, in: path).allSatisfy { $0 == "lost+found" } ? .empty : .hasContent
    } catch {
      if error.code == .ENOENT { return .missing }
      // Neither error prevents a bind mount: the path may be a file, or a directory that root cannot read (as on NFS).
      if [.ENOTDIR, .EACCES].contains(error.code) {
        if access(path, F_OK) == 0 { return .hasContent }
        if errno != EACCES { return .missing }
      }
      let reason = String(cString: strerror(error.code.rawValue))
      throw WarrenError(.failedPrecondition, "cannot read \(path) on this node; \(reason); check its disk")
    }
  }
}

extension VolumeBinding {
  /// The user's directory or file on the node: the path, or the device of a volume with `o=bind`.
  package var hostPath: String? { path.isEmpty ? options.boundPath : path.normalisedPath }
}
