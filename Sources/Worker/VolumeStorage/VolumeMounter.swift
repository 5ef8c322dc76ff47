package import ClusterModel
import Foundation

/// Makes a task's volumes ready for its container. It needs nothing but the task, so it works while no manager is
/// reachable.
package actor VolumeMounter {
  /// Runs `body` with the host path of the image's directory at `path`, or with nil if the image has no such directory.
  package typealias ImageDirectory =
    @Sendable (_ path: String, _ body: @Sendable (String?) async throws -> Void) async throws -> Void

  static let mountTimeout = Duration.seconds(30)

  package nonisolated let directories: VolumeDirectories
  /// Where volumes are mounted. It is outside the data directory, so deleting that directory cannot wipe a file server.
  private let runDirectory: String
  private let calls: TimedCalls
  /// The volumes that are being prepared, each with the callers that wait for their turn.
  private var busy: [String: [AsyncStream<Never>.Continuation]] = [:]

  package init(directories: VolumeDirectories, runDirectory: String, timeout: Duration? = nil) {
    self.directories = directories
    self.runDirectory = runDirectory
    calls = TimedCalls(timeout: timeout ?? Self.mountTimeout)
    // Unmount the leftovers of a daemon that was killed while creating a container.
    for name in VolumeDirectories.names(in: runDirectory) where name.contains(".") {
      // Unmount on a separate thread, because unmounting a network volume hangs if its server is gone.
      Thread.detachNewThread { Self.detach("\(runDirectory)/\(name)") }
    }
  }

  /// Runs `create` with a bind mount for each volume.
  /// - Parameter progress: receives a message that names the volume the task is waiting for.
  package nonisolated func withMounts<Result>(
    _ bindings: [VolumeBinding], of task: ClusterTask, image: ImageDirectory,
    progress: @escaping @Sendable (String) -> Void, _ create: ([Mount]) async throws -> Result
  ) async throws -> Result {
    var temporary: [String] = []
    let outcome: Swift.Result<Result, any Error>
    do {
      var mounts: [Mount] = []
      for binding in bindings {
        let path = try path(of: binding)
        if !binding.options.isEmpty, binding.options.type != "tmpfs" { temporary.append(path) }
        // A dot in the name marks a mount point as temporary. After a crash, the initializer removes such points.
        let subpathPoint = "\(runDirectory)/\(binding.dataID).\(VolumeID.random())"
        if task.spec.container.mount(at: binding.target)?.subpath.isEmpty == false { temporary.append(subpathPoint) }
        let reason = "\(binding.options.isEmpty ? "preparing" : "waiting for the server of") volume \(binding.name)"
        let mount = try await reportingDelay(reason, to: progress) {
          try await prepare(binding, at: path, for: task, image)
          return try await bindMount(of: binding, at: path, subpathPoint: subpathPoint, for: task)
        }
        mounts.append(mount)
      }
      outcome = .success(try await create(mounts))
    } catch {
      outcome = .failure(error)
    }
    // Unmount the temporary points. The container has its own mounts for as long as it exists.
    for path in temporary { await Self.detachWithoutBlocking(path) }
    return try outcome.get()
  }

  /// Mounts a share or a device for the daemon itself, until `unmount`.
  /// - Parameter user: tells concurrent callers apart. The same user always gets the same path.
  package func mount(_ volume: ClusterVolume, for user: String) async throws -> String {
    // A dot in the name marks a mount point as temporary. After a crash, the initializer removes such points.
    let path = "\(runDirectory)/\(volume.dataID).\(user)"
    try await mount(VolumeBinding(volume, at: "", pins: false), on: path)
    return path
  }

  package nonisolated func unmount(_ path: String) async { await Self.detachWithoutBlocking(path) }

  /// Remembers that a container can write to this path of the node.
  package func noteWritable(_ path: String) async throws {
    try await calls.run(path, "the file system of \(path)") { [writable] in try writable.add(path) }
  }

  /// Runs `create` with a safe mount point for each bind source that lies in a directory that containers can write to.
  /// A container could replace such a source with a symbolic link, which the runtime would follow. So the source is
  /// opened here, and its descriptor is mounted.
  /// - Parameter written: additional writable paths that `noteWritable` could not record, for example on a full disk.
  /// - Throws: `failedPrecondition` if a link in a source's path leads out of the writable directory.
  package nonisolated func withPinned<Result>(
    _ sources: [String], written: [String] = [], _ create: ([String: String]) async throws -> Result
  ) async throws -> Result {
    var points: [String: String] = [:]
    let outcome: Swift.Result<Result, any Error>
    do {
      for source in Set(sources) {
        // A dot in the name marks a mount point as temporary. After a crash, the initializer removes such points.
        let point = "\(runDirectory)/path.\(VolumeID.random())"
        if try await pin(source, on: point, written: written) { points[source] = point }
      }
      outcome = .success(try await create(points))
    } catch {
      outcome = .failure(error)
    }
    for point in points.values { await Self.detachWithoutBlocking(point) }
    return try outcome.get()
  }

  /// Mounts `source` on `point` if a container could plant a link in its path. Returns whether it mounted the source.
  private func pin(_ source: String, on point: String, written: [String]) async throws -> Bool {
    try await calls.run(source, "the file system of \(source)", abandoned: { Self.detach(point) }) { [writable] in
      let found = try writable.resolve(source, to: "mount", alsoWritable: written)
      // A full disk must not keep a task from starting.
      try? writable.noteTarget(found.path, of: source)
      guard found.isExposed else { return false }
      let subpath = Subpath(resolved: found.path)
      try subpath.withDescriptor { try subpath.mount($0, on: point) }
      return true
    }
  }

  private nonisolated var writable: WritablePaths { WritablePaths(directories: directories) }

  package func delete(_ id: String) async throws {
    try await directories.delete(id)
    Self.detach("\(runDirectory)/\(id)")
  }

  /// Creates the missing source of a mount with `type=bind,create`.
  package func makeDirectory(_ path: String) async throws {
    try await calls.run(path, "the file system of \(path)") { [writable] in
      guard access(path, F_OK) != 0 else { return }
      _ = try writable.resolve(path, to: "mount")
      if let target = try? FileManager.default.destinationOfSymbolicLink(atPath: path) {
        throw WarrenError(.failedPrecondition, "\(path) is a link to \(target), which is missing; mount or create that")
      }
      do { try createDirectories(path, mode: 0o755) } catch {
        throw WarrenError(
          .failedPrecondition, "cannot make \(path) on this node; \(error.localizedDescription); create it by hand")
      }
      // Without a sync, a power cut could lose the directory but keep its `PathNotes`, which would look like data loss.
      try? VolumeDirectories.syncBlocking([path, "\(path)/.."])
    }
  }

  /// The host path of a volume. A tmpfs volume has a fixed mount point and stays mounted, so that tasks share it.
  private nonisolated func path(of binding: VolumeBinding) throws -> String {
    let data = try directories.data(binding.dataID)
    if binding.options.isEmpty { return data }
    return "\(runDirectory)/\(binding.dataID)" + (binding.options.type == "tmpfs" ? "" : ".\(VolumeID.random())")
  }

  private func prepare(_ binding: VolumeBinding, at path: String, for task: ClusterTask, _ image: ImageDirectory)
    async throws
  {
    let id = binding.dataID
    while busy[id] != nil {
      // Wait on a stream, so that cancellation ends the wait: a task must be able to stop while another task's mount
      // hangs.
      let (turn, waiter) = AsyncStream<Never>.makeStream()
      busy[id]?.append(waiter)
      for await _ in turn {}
      try Task.checkCancellation()
    }
    busy[id] = []
    defer { for waiter in busy.removeValue(forKey: id) ?? [] { waiter.finish() } }
    try Task.checkCancellation()
    if !binding.options.isEmpty {
      try await mount(binding, on: path)
    } else {
      try await directories.provide(binding, for: task)
    }
    let copies =
      task.spec.container.mount(at: binding.target).map { !$0.noCopy && $0.subpath.isEmpty } != false
      && !binding.options.mountOptions.contains("ro")
    try await fill(binding, at: path, from: image, copies: copies)
  }

  private func bindMount(
    of binding: VolumeBinding, at path: String, subpathPoint: String, for task: ClusterTask
  ) async throws -> Mount {
    let asked = task.spec.container.mount(at: binding.target)
    var source = path
    if binding.createsSubpath, let asked, asked.readOnly {
      // Create the mount points of nested mounts now, because the runtime cannot create them in a read-only mount.
      let inner = task.spec.container.mounts.filter {
        $0.kind == .volume && $0.subpath.isEmpty && $0.target.hasPrefix("\(asked.target)/")
      }
      for below in inner.map({ asked.subpath + $0.target.dropFirst(asked.target.count) }) {
        try await calls.run(binding.dataID, "the disk of volume \(binding.name)") {
          try Subpath(path: below, root: path, volume: binding.name).makeDirectories()
        }
      }
    }
    if let subpath = asked?.subpath, !subpath.isEmpty {
      let server = "the server of volume \(binding.name)"
      try await calls.run(binding.dataID, server, abandoned: { Self.detach(subpathPoint) }) {
        try Subpath(path: subpath, root: path, volume: binding.name)
          .mount(on: subpathPoint, creates: binding.createsSubpath)
      }
      source = subpathPoint
    }
    let isReadOnly = asked?.readOnly == true || binding.options.mountOptions.contains("ro")
    return Mount(kind: .bind, source: source, target: binding.target, readOnly: isReadOnly)
  }

  private func mount(_ binding: VolumeBinding, on path: String) async throws {
    if binding.options.type == "tmpfs", Self.isMountPoint(path) { return }
    try createDirectories(path, mode: 0o700)
    let server = "the server of volume \(binding.name)"
    try await calls.run(binding.dataID, server, abandoned: { Self.detach(path) }) { [writable] in
      var call = try MountCall(binding.options, resolve: MountCall.address)
      let found = try binding.options.boundPath.map { try writable.resolve($0, to: "mount") }
      if let found { try? writable.noteTarget(found.path, of: binding.options.device) }
      guard let found, found.isExposed else { return try call.mount(on: path, volume: binding.name) }
      try Subpath(resolved: found.path).withDescriptor {
        call.device = "/proc/self/fd/\($0)"
        try call.mount(on: path, volume: binding.name)
      }
    }
  }

  /// Copies the image's files, owner and mode into an empty volume, as Docker does.
  private func fill(_ binding: VolumeBinding, at path: String, from image: ImageDirectory, copies: Bool) async throws {
    let marker = "\(try directories.path(binding.dataID)).filling"
    let isEmpty = try await calls.run(binding.dataID, "the server of volume \(binding.name)") { Self.isEmpty(path) }
    let wasInterrupted = access(marker, F_OK) == 0
    if copies, isEmpty || wasInterrupted {
      try await image(binding.target) { [directories] source in
        guard let source else { return }
        let hasFiles = !Self.isEmpty(source)
        if hasFiles {
          try FileManager.default.createDirectory(atPath: directories.root, withIntermediateDirectories: true)
          try Data().write(to: URL(filePath: marker))
          try await VolumeDirectories.sync([directories.root])
        }
        // A file server may refuse to change the owner. Tolerate that failure if the image has no files to copy.
        try await Program.run(
          "cp", ["--archive", "--no-target-directory", "--remove-destination", source, path],
          to: "copy the image's files to volume \(binding.name)",
          tolerating: hasFiles || binding.options.isEmpty ? 0 : 1)
        if hasFiles { try await VolumeDirectories.syncFileSystem(of: path) }
      }
    }
    // Remove the marker before any container writes, or a later start would overwrite the container's files.
    if unlink(marker) == 0 { try await VolumeDirectories.sync([directories.root]) }
  }

  private static func isEmpty(_ path: String) -> Bool {
    guard let directory = opendir(path) else { return false }
    defer { closedir(directory) }
    // An empty directory has two entries, "." and "..".
    return (0..<3).contains { _ in readdir(directory) == nil }
  }

  private static func isMountPoint(_ path: String) -> Bool {
    let device = { (path: String) in (try? FileManager.default.attributesOfItem(atPath: path))?[.systemNumber] as? Int }
    return device(path).map { $0 != device("\(path)/..") } ?? false
  }

  /// Unmounts on another thread, and waits a second at most: unmounting may contact a server that does not answer.
  private static func detachWithoutBlocking(_ path: String) async {
    // A separate task, so that the unmount also happens after a cancellation.
    await Task { _ = try? await withDeadline(.seconds(1)) { try await onOwnThread { detach(path) } } }.value
  }

  private static func detach(_ path: String) {
    // Make the mount private first, or mounts below an `rbind` would be unmounted at their source too.
    _ = Glibc.mount(nil, path, nil, UInt(MS_PRIVATE | MS_REC), nil)
    umount2(path, Int32(MNT_DETACH))
    // Not rmdir, because the mount point of a subpath may be a file.
    remove(path)
  }
}
