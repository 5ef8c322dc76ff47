import ClusterModel
package import GRPCCore
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  package func importVolume(
    _ request: Warren_V1_ImportVolumeRequest, from archive: ArchiveFile, _ options: CallOptions
  ) async throws -> Warren_V1_ImportVolumeResponse {
    let bar = TransferBar(request.name)
    defer { bar.finish() }
    return try await archive.reportingReadErrors {
      try await stream { stub in
        try await stub.importVolume(options: options) { writer in
          try await writer.write(request)
          var done: Int64 = 0
          while let chunk = try archive.read() {
            try await writer.write(.with { $0.chunk = .init(chunk) })
            done += Int64(chunk.count)
            bar.show("importing", done, of: archive.size)
          }
          try await writer.write(.with { $0.end = true })
        }
      }
    }
  }
}
