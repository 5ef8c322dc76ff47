import ClusterModel
import ClusterStore
import DataRules
import Dispatching
package import GRPCCore
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func syncFiles(
    request: RPCAsyncSequence<Warren_V1_SyncFilesRequest, any Error>, context: ServerContext
  ) async throws -> Warren_V1_SyncFilesResponse {
    let requests = SerialIterator(over: request)
    let first = try await requests.next() ?? .init()
    let sync = try FileSync(wire: first.sync)
    try sync.validate()
    // Receive all files first, so that a slow upload cannot keep the services that use the volume stopped.
    let contents = try await sync.receive { write in
      while let message = try await requests.next() { try await write(Array(message.chunk)) }
    }
    let volume = try await currentView().findVolume(first.volume)
    let outcome = try await context.whileConnected {
      try await FileSyncer(store: store, copier: copier).run(sync, contents: contents, to: volume, in: overview().term)
    }
    return .with {
      $0.report = outcome.report.wire
      $0.restartsUsers = outcome.restartsUsers
      $0.trashID = outcome.trashID
      $0.notes = outcome.notes
    }
  }
}
