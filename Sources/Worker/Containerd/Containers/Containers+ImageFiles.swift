import ClusterModel
import Foundation

extension Containers {
  /// Mounts the recipe's image, and calls `body` with the host path of the image's directory `path`, or nil if there is
  /// none. Call this before `prepare`. The mount uses a snapshot with the container's id, so `delete` removes that
  /// snapshot after a crash.
  package func withImageDirectory(_ path: String, of recipe: ContainerRecipe, _ body: (String?) async throws -> Void)
    async throws
  {
    let layers = LayeredFiles(try await prepareSnapshot(recipe)).layers
    do {
      try await withMounted(layers, at: "\(configuration.runDirectory)/image-\(recipe.id)") {
        try await body(Self.directory(path, in: $0))
      }
    } catch {
      try? await deleteSnapshot(recipe.id)
      throw error
    }
    try await deleteSnapshot(recipe.id)
  }

  private func withMounted(_ layers: [String], at root: String, _ body: (String) async throws -> Void) async throws {
    guard layers.count > 1 else { return try await body(layers.first ?? root) }
    // Name the layers by descriptor: mount options must fit in one memory page, and the full paths may be too long.
    let descriptors = layers.map { open($0, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
    defer { for descriptor in descriptors { close(descriptor) } }
    let options = "lowerdir=" + descriptors.map { "/proc/self/fd/\($0)" }.joined(separator: ":")
    try FileManager.default.createDirectory(
      atPath: root, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    defer { Self.unmountImage(at: root) }
    guard options.withCString({ mount("overlay", root, "overlay", UInt(MS_RDONLY | MS_NOSUID | MS_NODEV), $0) }) == 0
    else {
      throw WarrenError(
        .failedPrecondition,
        "cannot mount the image to fill a volume; \(String(cString: strerror(errno))); use the option nocopy")
    }
    try await body(root)
  }

  static func unmountImage(at root: String) {
    umount2(root, Int32(MNT_DETACH))
    rmdir(root)
  }

  /// Resolves `path` in the image at `root`, following links inside the image only. Nil unless it is a directory.
  static func directory(_ path: String, in root: String) -> String? {
    var (done, rest, links) = ([Substring](), path.split(separator: "/")[...], 0)
    let current = { ([Substring(root)] + done).joined(separator: "/") }
    while let part = rest.popFirst() {
      if part == ".." { _ = done.popLast() }
      if part == "." || part == ".." { continue }
      guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: "\(current())/\(part)") else {
        done.append(part)
        continue
      }
      links += 1
      if links > 40 { return nil }
      if target.hasPrefix("/") { done = [] }
      rest = (target.split(separator: "/") + rest)[...]
    }
    let type = (try? FileManager.default.attributesOfItem(atPath: current()))?[.type] as? FileAttributeType
    return type == .typeDirectory ? current() : nil
  }
}
