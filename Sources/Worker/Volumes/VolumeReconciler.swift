package import ClusterModel
import Containerd
import NIOConcurrencyHelpers
import VolumeStorage

/// Mounts a container's volumes, and checks the sources of its bind mounts.
///
/// A task carries its bindings, so this takes no other state. It releases nothing either: data outlives containers, and
/// the mount of a network volume ends with the container that has it.
package struct VolumeReconciler: NodeReconciler {
  /// Throws when the source of a bind mount is missing or does not answer.
  package typealias CheckBinds = @Sendable (ContainerSpec) async throws -> Void

  /// Fewer than `NodePath` takes for a file system that does not answer.
  private static let parallelChecks = 32

  let mounter: VolumeMounter
  private let checkBinds: CheckBinds
  /// One for each source, so that a file system that hangs delays only the tasks that mount it.
  private let gates = NIOLockedValueBox<[String: Gate]>([:])

  /// - Parameters:
  ///   - directory: where the volumes' data is kept.
  ///   - runDirectory: for mount points. No other node may use it.
  ///   - mountTimeout: nil for the default.
  package init(
    directory: String, runDirectory: String, mountTimeout: Duration? = nil, checkBinds: @escaping CheckBinds
  ) {
    let directories = VolumeDirectories(root: directory)
    mounter = VolumeMounter(directories: directories, runDirectory: runDirectory, timeout: mountTimeout)
    self.checkBinds = checkBinds
  }

  package func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer {
    let task = request.container.task
    let image = try request.inputs.image.prepared("image")
    // One source may be a parent of another, so those that are created come first.
    let binds = task.spec.container.mounts.filter { $0.kind == .bind }
    for mount in binds.filter(\.createsSource) + binds.filter({ !$0.createsSource }) {
      try await reportingDelay("waiting for the file system of \(mount.source)", to: request.progress) {
        try await prepareSource(of: mount, in: task.spec.container)
      }
    }
    let bindings = task.allVolumes(imageVolumes: image.prepared.config.volumes)
    let limit = ContainerSpec.mostAnonymousVolumes
    guard bindings.count(where: \.isAnonymous) <= limit else {
      throw WarrenError(
        .failedPrecondition, "it would have more than \(limit) anonymous volumes; mount one volume above them")
    }
    return try await mounter.withMounts(bindings, of: task, image: image.withDirectory, progress: request.progress) {
      var inputs = request.inputs
      inputs.mounts += $0
      inputs.volumes = bindings
      return try await create(inputs)
    }
  }

  package func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws {
    // The next sweep tries again. A leftover must not keep the worker from starting.
    try? await mounter.directories.removeLeftovers()
  }

  private func prepareSource(of mount: Mount, in spec: ContainerSpec) async throws {
    if mount.createsSource { try await mounter.makeDirectory(mount.source) }
    let gate = gates.withLockedValue { gates in
      let gate = gates[mount.source] ?? Gate(limit: Self.parallelChecks)
      gates[mount.source] = gate
      return gate
    }
    try await gate.enter()
    defer { gate.leave() }
    var single = spec
    single.mounts = [mount]
    try await checkBinds(single)
  }
}
