package import ClusterModel

/// Hides the named pipes and sockets inside the bind mounts of a test restore (drill). A read-only mount would not stop
/// the test container from writing to them.
package enum PipeMasks {
  private static let mostMasks = 100

  /// - Parameter mounts: all of the container's mounts.
  /// - Returns: a mount of `/dev/null` for each pipe and socket that the container could reach through `binds`.
  package static func mounts(for binds: [Mount], among mounts: [Mount]) async throws -> [Mount] {
    var masks: [Mount] = []
    for bind in binds {
      let arguments = ["-H", bind.source, "-ignore_readdir_race", "-type", "p,s", "-printf", "/%P\\0"]
      let found = try await Program.text("find", arguments, to: "search \(bind.source) for pipes and sockets")
      let inner = mounts.map(\.target).filter { $0 != bind.target && $0.isWithin(bind.target) }
      let targets = found.split(separator: "\0").map { (bind.target + $0).normalisedPath }
      for target in targets where !inner.contains(where: target.isWithin) {
        masks.append(Mount(kind: .bind, source: "/dev/null", target: target, readOnly: true))
      }
      guard masks.count <= mostMasks else {
        throw WarrenError(
          .failedPrecondition,
          "\(bind.source) has too many pipes and sockets for a drill to hide; mount only the files that are needed")
      }
    }
    return masks
  }
}
