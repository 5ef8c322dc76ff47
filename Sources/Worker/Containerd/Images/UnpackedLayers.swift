import ClusterModel
import GRPCCore
import SwiftProtobuf

/// The snapshots that hold unpacked image layers.
struct UnpackedLayers: Sendable {
  let client: ContainerdClient

  /// The bytes that all unpacked layers take on the disk, without the files that containers write.
  func size() async throws -> Int64 {
    var total: Int64 = 0
    for snapshotter in Containers.snapshotters {
      do {
        for name in try await names(snapshotter) { total += try await usage(of: name, snapshotter)?.size ?? 0 }
      } catch let error as WarrenError where error.code == .invalidArgument || error.code == .notFound {
        // This containerd has no such snapshotter.
        continue
      }
    }
    return total
  }

  /// The space and the inodes of one layer; nil if it is not unpacked.
  func usage(of name: String, _ snapshotter: String) async throws -> (size: Int64, inodes: Int64)? {
    let usage = try await unlessMissing {
      try await client.unary("measure snapshot \(name)", client.snapshots.usage) {
        $0.snapshotter = snapshotter
        $0.key = name
      }
    }
    return usage.map { ($0.size, $0.inodes) }
  }

  private func names(_ snapshotter: String) async throws -> [String] {
    try await client.call("list the unpacked layers") { metadata, options in
      try await client.snapshots.list(.with { $0.snapshotter = snapshotter }, metadata: metadata, options: options) {
        response in
        var names: [String] = []
        for try await message in response.messages {
          names += message.info.filter { $0.kind == .committed }.map(\.name)
        }
        return names
      }
    }
  }
}
