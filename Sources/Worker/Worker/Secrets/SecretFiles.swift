import ClusterModel
import Foundation

/// Puts secrets and configs into memory, for a container to mount.
///
/// Each container gets a tmpfs of its own, which is detached from the host as soon as the container is created. From
/// then on only the container's bind mounts refer to it, and the kernel frees it when the container ends.
struct SecretFiles: Sendable {
  let directory: String

  /// Runs `create` with a read-only bind mount for each file.
  func withMounts<Result>(
    _ files: [(reference: SecretReference, data: [UInt8])], for container: String,
    _ create: ([Mount]) async throws -> Result
  ) async throws -> Result {
    if files.isEmpty { return try await create([]) }
    let root = "\(directory)/\(container)"
    try FileManager.default.createDirectory(
      atPath: root, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    defer { detach(root) }
    // `noexec` is not set, because a config may be a script. `noswap` needs Linux 6.4 (tmpfs(5)), so also try without.
    let isMounted = ["mode=0700,noswap", "mode=0700"].contains { (options: String) in
      options.withCString { mount("tmpfs", root, "tmpfs", UInt(MS_NOSUID | MS_NODEV), $0) } == 0
    }
    guard isMounted else { throw Self.failure("mount a tmpfs on \(root)") }
    let mounts = try files.enumerated().map { index, file in
      let path = "\(root)/\(index)"
      try Self.write(file.data, to: path, for: file.reference)
      return Mount(kind: .bind, source: path, target: file.reference.target, readOnly: true)
    }
    return try await create(mounts)
  }

  /// Unmounts the tmpfs mounts left by a daemon that was killed while creating a container.
  func removeLeftovers() {
    for name in (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? [] {
      detach("\(directory)/\(name)")
    }
  }

  private func detach(_ root: String) {
    umount2(root, Int32(MNT_DETACH))
    rmdir(root)
  }

  private static func write(_ data: [UInt8], to path: String, for reference: SecretReference) throws {
    let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw failure("create the file for \(reference.target)") }
    try FileHandle(fileDescriptor: descriptor, closeOnDealloc: true).write(contentsOf: data)
    guard chown(path, reference.uid, reference.gid) == 0, chmod(path, reference.mode) == 0 else {
      throw failure("set the owner and mode of \(reference.target)")
    }
  }

  private static func failure(_ action: String) -> WarrenError {
    WarrenError(.failedPrecondition, "cannot \(action); \(String(cString: strerror(errno))); see: warren doctor")
  }
}
