import ClusterModel
import CommandKit
import Manifests

/// `docker run --volumes-from`: gives a new container the volumes and paths that another one has.
enum VolumeSharing {
  /// Adds the volumes of `source`, even anonymous ones, to `spec`. Skips any target path that `spec` already mounts.
  static func share(from source: ProjectContainer, as request: VolumesFrom, with spec: inout TaskSpec) throws {
    let task = source.task
    let container = task.spec.container
    guard let node = task.nodeID, task.status.hasMountedVolumes || source.hasExitedOnce || source.state == .running
    else {
      throw WarrenError(.failedPrecondition, "\(source.name) has not started, so it has no volumes yet; start it first")
    }
    let bindings = task.allVolumes(imageVolumes: task.status.anonymousVolumes)
    if task.isOneOff, let volume = bindings.first(where: \.isAnonymous) {
      throw WarrenError(
        .failedPrecondition,
        "the anonymous volume at \(volume.target) ends with the command of \(source.name), so it cannot be shared; "
          + "give both containers a named volume, as in -v data:\(volume.target)")
    }
    var mounts = container.mounts.filter { $0.kind == .bind }
    for binding in bindings {
      var mount = container.mount(at: binding.target) ?? Mount(kind: .volume, target: binding.target)
      mount.source = binding.name
      if mount.kind == .volume { mounts.append(mount) }
    }
    let livePaths = container.options.livePaths.filter { $0.nodeID == node }
    mounts += livePaths.map { Mount(kind: .bind, source: $0.source, target: $0.target, readOnly: true) }

    // As in Docker, `-v /path` creates a new volume only if no shared volume has that target.
    let targets = Set(mounts.map(\.target.normalisedPath))
    spec.container.mounts.removeAll { $0.isAnonymousVolume && targets.contains($0.target.normalisedPath) }
    let shared = mounts.filter { spec.container.mount(at: $0.target) == nil }.map(request.shared)
    spec.container.mounts += shared
    spec.container.options.dockerAPIPaths += container.options.dockerAPIPaths.filter {
      spec.container.mount(at: $0) == nil && !spec.container.options.dockerAPIPaths.contains($0)
    }
    // Pin the task to the source's node, because a bind path is a different directory on every node. A shared volume
    // needs no constraint, since it pins the task anyway.
    if shared.contains(where: { $0.kind == .bind }) { spec.placement.constraints.append("node.id==\(node)") }

    let originals = livePaths.flatMap(\.copyTargets)
    let files = (container.secrets + container.configs).map(\.target)
    guard let file = files.first(where: { !originals.contains($0) }) else { return }
    Terminal.warn("the secrets, configs and copied files of \(source.name), such as \(file), are not shared")
  }
}
