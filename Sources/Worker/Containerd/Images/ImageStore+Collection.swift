import ClusterModel
import FoundationEssentials
import Logging

// Removing images under disk pressure.
extension ImageStore {
  /// Records the time at which each image drops out of `references`. `collect` removes images in that order.
  package func noteUse(of references: Set<String>) async {
    let before = used
    used = Self.normalize(references)
    for name in before.subtracting(used) { try? await names.touch(name) }
  }

  /// Removes the finished and partial layers that failed pulls have left, and returns the bytes freed.
  package func pruneDownloads() async throws -> Int64 {
    let before = try await footprint()
    let partial = try await removeDownloads()
    return partial + max(0, before - (try await footprint()))
  }

  /// - Returns: the bytes of the partial layers among those removed.
  @discardableResult
  private func removeDownloads() async throws -> Int64 {
    try await leases.removeDownloads()
    let content = ContentStore(client: client)
    var freed: Int64 = 0
    for download in try await content.partialDownloads() {
      if await content.abort(download.ref, of: download.blob, unlessWrittenIn: turns) { freed += download.bytes }
    }
    return freed
  }

  /// Removes what failed pulls have left, and then pulled images that are not in use, least recently used first. Images from archives always stay.
  /// - Parameter inUse: returns the images in use. It is called again after each removal, as new tasks may arrive.
  package func collect(while needsSpace: @Sendable () -> Bool, inUse: @Sendable () async throws -> Set<String>)
    async throws
  {
    try await removeDownloads()
    var kept = Self.normalize(try await inUse())
    for entry in try await names.all().sorted(on: \.usedAt) where needsSpace() && !kept.contains(entry.name) {
      guard await !pulls.references.contains(entry.name), try await names.isPulled(entry) else { continue }
      _ = try await names.remove(entry.name)
      logger.notice("image.collected", metadata: ["image": "\(entry.name)"])
      kept = Self.normalize(try await inUse())
    }
  }

  /// containerd's root directory, found from the database file that containerd has open. This works on a full disk too.
  package func directory() throws -> String {
    if let containerdRoot { return containerdRoot }
    let database = "/io.containerd.metadata.v1.bolt/meta.db"
    let files = "/proc/\(NodeFacts.peerPID(client.socketPath) ?? 0)/fd"
    let paths = try FileManager.default.contentsOfDirectory(atPath: files).compactMap {
      try? FileManager.default.destinationOfSymbolicLink(atPath: "\(files)/\($0)")
    }
    guard let path = paths.first(where: { $0.hasSuffix(database) }) else {
      throw WarrenError(.unavailable, "containerd has not opened its database; see: warren doctor")
    }
    let root = String(path.dropLast(database.count))
    containerdRoot = root
    return root
  }
}
