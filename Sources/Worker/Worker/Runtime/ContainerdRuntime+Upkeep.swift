import ClusterModel
import Containerd

/// Garbage collection of images.
extension ContainerdRuntime {
  package func collectImages(keeping needed: @Sendable () async -> Set<String>) async throws -> String {
    await images.noteUse(of: needed())
    let directory = try await images.directory()
    guard DiskSpace(of: directory)?.isLow == true else { return "" }
    try await images.collect(
      while: { DiskSpace(of: directory)?.isAmple == false }, inUse: { try await imagesInUse().union(needed()) })
    guard DiskSpace(of: directory)?.isLow == true else { return "" }
    return "disk pressure: \(directory) is nearly full, and no unused pulled image is left to remove; free some space"
  }

  /// Returns the images of all containers in the containerd namespace, including those of other clusters.
  func imagesInUse() async throws -> Set<String> { Set(try await containerStore.list().map(\.image)) }
}
