package import ClusterModel
package import GRPCCore
import SwiftProtobuf
package import WarrenProto

extension WarrenClient {
  /// - Parameter contents: the concatenated data of the files that `sync` uploads.
  package func syncFiles(
    _ sync: FileSync, contents: [UInt8] = [], to volume: String, _ options: CallOptions
  ) async throws -> Warren_V1_SyncFilesResponse {
    let chunkBytes = 256 << 10
    return try await stream { stub in
      try await stub.syncFiles(options: options) { writer in
        try await writer.write(
          .with {
            $0.volume = volume
            $0.sync = sync.wire
          })
        for start in stride(from: 0, to: contents.count, by: chunkBytes) {
          try await writer.write(.with { $0.chunk = .init(contents[start...].prefix(chunkBytes)) })
        }
      }
    }
  }
}
