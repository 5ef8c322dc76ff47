import CLinux
import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// A file or directory in a volume. Other containers may replace any part of its path with a symbolic link at any time
/// (CVE-2017-1002101). So the path is opened in a way that cannot leave the volume, and the resulting descriptor is
/// mounted. All methods block.
///
/// Links are resolved first. The resolved path is then opened one component at a time, without following links. Unlike
/// openat2(2) with RESOLVE_BENEATH, this works on every kernel, and accepts absolute links that stay inside the volume.
struct Subpath: Sendable {
  let path: String
  let root: String
  /// The volume or node that the path belongs to, as named in error messages, such as `volume data`.
  private let owner: String

  init(path: String, root: String, volume: String) {
    self.path = path
    self.root = root
    owner = "volume \(volume)"
  }

  /// Creates a `Subpath` for a host path whose symbolic links are already resolved.
  init(resolved path: String) {
    self.path = path
    root = "/"
    owner = "this node"
  }

  /// Runs `body` with an O_PATH descriptor of the path. Fails if any component of the path is a symbolic link.
  func withDescriptor(_ body: (Int32) throws -> Void) throws {
    let descriptor = try open(Self.names(in: path.utf8))
    defer { close(descriptor) }
    try body(descriptor)
  }

  /// Bind-mounts the path on `point`, which is created in a directory that only root can enter.
  /// - Parameter creates: whether to make the path's missing directories.
  func mount(on point: String, creates: Bool) throws {
    if creates { try makeDirectories() }
    let descriptor = try open(try resolve(Self.names(in: path.utf8)))
    defer { close(descriptor) }
    try mount(descriptor, on: point)
  }

  /// Resolves the links in `names`, relative to the root. Throws if the path is missing or ends outside the root.
  func resolve(_ names: [[UInt8]]) throws -> [[UInt8]] {
    guard let top = realNames([]), let target = realNames(names), target.starts(with: top) else { throw refusal }
    return Array(target.dropFirst(top.count))
  }

  /// Opens `names` one by one, and returns an O_PATH descriptor. Throws if one of them has become a link.
  func open(_ names: [[UInt8]]) throws -> Int32 {
    let flags = Inode.pathOnly | O_NOFOLLOW | O_CLOEXEC
    var descriptor = openat(AT_FDCWD, "\(root)/.", flags)
    for name in names where descriptor >= 0 {
      let parent = descriptor
      descriptor = openat(parent, name.cString, flags)
      close(parent)
    }
    guard descriptor >= 0 else { throw refusal }
    if Self.type(of: descriptor) == S_IFLNK {
      close(descriptor)
      throw refusal
    }
    return descriptor
  }

  func mount(_ descriptor: Int32, on point: String) throws {
    let parent = URL(filePath: point).deletingLastPathComponent().path
    try FileManager.default.createDirectory(atPath: parent, withIntermediateDirectories: true)
    guard chmod(parent, 0o700) == 0,
      (Self.type(of: descriptor) == S_IFDIR ? mkdir(point, 0o700) : mknod(point, S_IFREG | 0o600, 0)) == 0,
      Glibc.mount("/proc/self/fd/\(descriptor)", point, nil, UInt(MS_BIND | MS_REC), nil) == 0
    else { throw failure("mount", advice: "see: warren doctor") }
  }

  func makeDirectories() throws {
    let names = Self.names(in: path.utf8)
    for (index, name) in names.enumerated() where (try? resolve(Array(names[...index]))) == nil {
      let parent = try open(try resolve(Array(names[..<index])))
      defer { close(parent) }
      guard mkdirat(parent, name.cString, 0o755) == 0 else {
        // If the existing entry is a symbolic link that leads out of the volume, `resolve` refuses it later.
        if errno == EEXIST { continue }
        throw failure("make", advice: "create it there first")
      }
      // Set the mode explicitly, because the daemon's umask could deny access to the container's user.
      let made = openat(parent, name.cString, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
      guard made >= 0 else { throw refusal }
      fchmod(made, 0o755)
      close(made)
    }
  }

  private var refusal: WarrenError {
    WarrenError(.failedPrecondition, "\(owner) has no \(path), or that leads out of it; create it there first")
  }

  private func failure(_ verb: String, advice: String) -> WarrenError {
    let reason = String(cString: strerror(errno))
    return WarrenError(.failedPrecondition, "cannot \(verb) \(path) of \(owner); \(reason); \(advice)")
  }

  /// Splits a path as bytes, because `String` treats a slash followed by a combining mark as a different character.
  private static func names(in path: some Sequence<UInt8>) -> [[UInt8]] {
    Array(path).split(separator: UInt8(ascii: "/")).map(Array.init)
  }

  /// Resolves `names` below `root` as realpath(3) does, and returns the result's components. Nil if any is missing.
  private func realNames(_ names: [[UInt8]]) -> [[UInt8]]? {
    let bytes = Array(root.utf8) + names.flatMap { [UInt8(ascii: "/")] + $0 }
    let path = FilePath(FileManager.default.currentDirectoryPath).pushing(FilePath(platformString: bytes.cString))
    guard let resolved = ResolvedPath(path, honoursTrailingSlash: true), Self.type(at: resolved.path) != nil,
      resolved.searched.allSatisfy({ Self.type(at: $0) == S_IFDIR })
    else { return nil }
    return resolved.path.withPlatformString { Self.names(in: UnsafeRawBufferPointer(start: $0, count: strlen($0))) }
  }

  private static func type(at path: FilePath) -> mode_t? {
    var file = clinux_file()
    return path.withPlatformString { clinux_lstat($0, &file) } ? file.mode & S_IFMT : nil
  }

  private static func type(of descriptor: Int32) -> mode_t {
    var file = clinux_file()
    return clinux_fstat(descriptor, &file) ? file.mode & S_IFMT : S_IFLNK
  }
}
