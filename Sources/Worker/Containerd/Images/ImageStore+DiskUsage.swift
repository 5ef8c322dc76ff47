package import ClusterModel
import OCI

extension ImageStore {
  /// Returns the disk usage of each image: its content and its unpacked layers. Shared data is charged to the first
  /// image that contains it, and images in use are counted first. The sizes of the unused images therefore add up to
  /// the space that a prune frees.
  package func diskItems(inUse: Set<String>) async throws -> [DiskItem] {
    let installer = try await installer()
    let used = Self.normalize(inUse)
    let entries = try await names.all()
    var blobs = try await ContentStore(client: client).sizes()
    var layers: Set<String> = []
    var items: [DiskItem] = []
    for entry in entries.filter({ used.contains($0.name) }) + entries.filter({ !used.contains($0.name) }) {
      var item = DiskItem(.image, name: entry.name)
      item.isUnused = !used.contains(entry.name)
      if let parts = try? await installer.parts(of: entry.target, name: entry.name) {
        for blob in [parts.manifestDescriptor, parts.manifest.config] + parts.manifest.layers {
          item.bytes += blobs.removeValue(forKey: "\(blob.digest)") ?? 0
        }
        for layer in Digest.chainIDs(of: parts.config.diffIDs).map({ "\($0)" }) where layers.insert(layer).inserted {
          let usage = try await UnpackedLayers(client: client).usage(of: layer, installer.snapshotter)
          item.bytes += usage?.size ?? 0
          item.files += usage?.inodes ?? 0
        }
      }
      items.append(item)
    }
    return items
  }

  /// Runs containerd's garbage collection and waits for it. Otherwise a removed snapshot's files are deleted later.
  package func collectGarbage() async throws { try await leases.with(collect: true) { _ in } }
}
