import ClusterModel
import Containerd
import DiskReserve

/// Manages the runtime's disk space: removes unused images, and preallocates space for containerd's databases.
extension ContainerdRuntime {
  /// containerd's databases, below its root directory. containerd must write to them even to remove a container.
  private static let databases = [
    "io.containerd.metadata.v1.bolt/meta.db", "io.containerd.snapshotter.v1.overlayfs/metadata.db",
    "io.containerd.snapshotter.v1.native/metadata.db",
  ]
  private static let reserveBytes: Int64 = 2 << 20

  /// The directories that the node writes to. containerd's directory is unknown until containerd has answered once.
  func directories() async -> (all: [String], containerd: String?) {
    let root = try? await images.directory()
    let data = configuration.dataDirectory
    return ([data, "\(data)/volumes"] + [root].compactMap(\.self), root)
  }

  package func isDiskFull() async -> Bool { await directories().all.contains(where: Allocation.isFull) }

  /// Preallocates disk space for containerd's databases, so that containers can be removed on a full disk. The
  /// databases are sparse files, and reuse the pages of deleted records.
  func renewReserve() async {
    guard let root = await directories().containerd else { return }
    for file in Self.databases.map({ "\(root)/\($0)" }) {
      Allocation.reserve(Allocation.size(of: file) + Self.reserveBytes, in: file)
    }
  }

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
