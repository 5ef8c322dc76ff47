import ClusterModel
import ClusterStore
import DataRules
import Dispatching
import FoundationEssentials
package import GRPCCore
import ManagerCore
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

/// Volume imports and exports that run only as long as the client's call lasts.
extension ManagerAPI {
  package func importVolume(
    request: RPCAsyncSequence<Warren_V1_ImportVolumeRequest, any Error>, context: ServerContext
  ) async throws -> Warren_V1_ImportVolumeResponse {
    let requests = SerialIterator(over: request)
    let first = try await requests.next() ?? .init()
    var importer = VolumeImporter { write in
      var next: Warren_V1_ImportVolumeRequest? = first
      while let message = next {
        if !message.chunk.isEmpty { try await write(Array(message.chunk)) }
        if message.end { return }
        do { next = try await requests.next() } catch is RPCError where !Task.isCancelled { break }
      }
      throw WarrenError(.invalidArgument, "the archive was cut off; nothing was imported; send it again")
    }
    importer.requestedNode = first.nodeID
    importer.replaces = first.replace
    importer.skipsTrash = first.now
    importer.stripComponents = Int(first.stripComponents)
    let (volume, notes) = try await whileLeading(context) { [importer] in
      try await importer.run(into: first.name, operationContext)
    }
    return try .with {
      $0.volume = try answer(volume)
      $0.notes = notes
    }
  }

  package func exportVolume(
    request: Warren_V1_ExportVolumeRequest, response: RPCWriter<Warren_V1_ExportVolumeResponse>, context: ServerContext
  ) async throws {
    let volume = try await currentView().findVolume(request.id)
    let consistency = try await context.whileConnected {
      try await VolumeExporter.export(volume, stops: request.stop, leaseID: request.leaseID, operationContext) { size in
        try await response.write(.with { $0.totalBytes = size })
      } write: { chunk in
        try await response.write(.with { $0.chunk = Data(chunk) })
      }
    }
    if let consistency { try await response.write(.with { $0.consistency = consistency.wire }) }
  }

  package func renewExport(
    request: Warren_V1_RenewExportRequest, context: ServerContext
  ) -> Warren_V1_RenewExportResponse {
    activity.renewLease(request.leaseID)
    return .init()
  }
}
