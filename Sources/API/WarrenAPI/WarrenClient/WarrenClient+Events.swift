import ClusterModel
import GRPCCore
package import WarrenProto

extension WarrenClient {
  /// Yields when objects of these kinds change; changes may be coalesced. A lost connection yields too, and is retried.
  package func changes(kinds: [Warren_V1_ObjectKind]) -> AsyncStream<Void> {
    let (wakeUps, send) = AsyncStream.makeWakeUps()
    let reader = Task {
      var request = Warren_V1_StreamEventsRequest()
      request.follow = true
      request.kinds = kinds
      while !Task.isCancelled {
        try? await stream { [request] stub in
          try await stub.streamEvents(request) { response in
            send.yield()
            for try await _ in response.messages { send.yield() }
          }
        }
        send.yield()
        try? await Task.sleep(for: .seconds(1))
      }
    }
    send.onTermination = { _ in reader.cancel() }
    return wakeUps
  }
}
