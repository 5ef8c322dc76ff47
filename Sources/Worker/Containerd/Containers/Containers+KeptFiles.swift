import ClusterModel
import SwiftProtobuf

/// Writable layers that outlive their container, so that the next container starts with the same files.
extension Containers {
  /// The label of a snapshot that outlives its container. With `containerLabel`, the snapshot would be listed as a
  /// `.leftover` once the container is deleted.
  static let keptFilesLabel = "warren.kept-files"

  /// The labels of each kept snapshot, by its name (`ContainerRecipe.keptFiles`).
  package func keptFiles() async throws -> [String: [String: String]] {
    Dictionary(try await snapshots(labelled: Self.keptFilesLabel).map { ($0.name, $0.labels) }) { $1 }
  }

  /// The directory that holds the files written to the kept snapshot `name`; nil if there is none. With the native
  /// snapshotter, the directory also holds a copy of the image.
  package func keptFilesDirectory(_ name: String) async throws -> String? {
    for snapshotter in Self.snapshotters {
      do {
        return LayeredFiles(try await mounts(of: name, in: snapshotter)).layers.first
      } catch let error as WarrenError where error.code == .notFound || error.code == .invalidArgument {
        continue
      }
    }
    return nil
  }

  /// Deletes a kept snapshot. The snapshot must not be in use by a container. Safe to repeat.
  package func deleteKeptFiles(_ name: String) async throws { try await deleteSnapshot(name) }

  func writableLayer(_ recipe: ContainerRecipe) async throws -> [Containerd_Types_Mount] {
    guard let name = recipe.keptFiles else { return try await prepareSnapshot(recipe) }
    let kept = try await unlessMissing {
      try await client.unary("look up snapshot \(name)", client.snapshots.stat) {
        $0.snapshotter = recipe.image.snapshotter
        $0.key = name
      }.info
    }
    if kept?.parent == recipe.image.chainID { return try await mounts(of: name, in: recipe.image.snapshotter) }
    // Before Warren 0.6.0, a task's image could change. Discard a layer from the old image, because its files must not
    // run with the new image's settings.
    if kept != nil { try await deleteSnapshot(name) }
    return try await prepareSnapshot(recipe, named: name, label: Self.keptFilesLabel)
  }

  func mounts(of snapshot: String, in snapshotter: String) async throws -> [Containerd_Types_Mount] {
    try await client.unary("find the files of the container \(snapshot)", client.snapshots.mounts) {
      $0.snapshotter = snapshotter
      $0.key = snapshot
    }.mounts
  }
}
