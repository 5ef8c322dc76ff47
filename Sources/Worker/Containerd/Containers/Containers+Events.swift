import ClusterModel
import GRPCCore
import Logging
import SwiftProtobuf

extension Containers {
  private static let markTopic = "/warren/subscribed"
  private static let markInterval = Duration.milliseconds(50)

  /// Yields the list of containers once at the start, and again after each reconnection to containerd.
  package func listings() -> AsyncStream<[ContainerInfo]> {
    let (stream, continuation) = AsyncStream.makeStream(of: [ContainerInfo].self)
    let task = Task {
      while !Task.isCancelled {
        do {
          try await subscribe(continuation)
        } catch {
          logger.debug("containerd.events.lost", metadata: ["error": "\(error)"])
        }
        try? await Task.sleep(for: .milliseconds(100))
      }
      continuation.finish()
    }
    continuation.onTermination = { _ in task.cancel() }
    return stream
  }

  /// Subscribes to events, and then lists the containers. containerd does not confirm a subscription, so this method
  /// publishes a marker event repeatedly until the marker arrives on the subscription. No later event is missed.
  private func subscribe(_ continuation: AsyncStream<[ContainerInfo]>.Continuation) async throws {
    let mark = UInt64.random(in: .min ... .max)
    try await withThrowingTaskGroup(of: Void.self) { group in
      let (subscribed, arrival) = AsyncStream.makeStream(of: Void.self)
      group.addTask {
        try await receive(mark: mark) { arrival.finish() }
        throw RPCError(code: .unavailable, message: "containerd ended the stream of events")
      }
      group.addTask {
        try await firstToEnd({ for await _ in subscribed {} }, { try await publish(mark) })
        continuation.yield(try await list())
      }
      while try await group.next() != nil {}
    }
  }

  /// - Parameter handle: called when this subscription's own marker event arrives.
  private func receive(mark: UInt64, _ handle: @escaping @Sendable () -> Void) async throws {
    let namespace = client.namespace
    let request = Containerd_Services_Events_V1_SubscribeRequest.with {
      $0.filters = [
        "namespace==\"\(namespace)\",topic~=\"^/tasks/\"", "namespace==\"\(namespace)\",topic==\"\(Self.markTopic)\"",
      ]
    }
    try await client.call("subscribe to events", timeout: nil) { metadata, options in
      try await client.events.subscribe(request, metadata: metadata, options: options) { response in
        for try await envelope in response.messages where envelope.topic == Self.markTopic {
          if (try? Google_Protobuf_UInt64Value(serializedBytes: envelope.event.value))?.value == mark { handle() }
        }
      }
    }
  }

  private func publish(_ mark: UInt64) async throws {
    let payload = try Google_Protobuf_Any(message: Google_Protobuf_UInt64Value(mark))
    while true {
      try await client.unary("publish an event", client.events.publish) {
        $0.topic = Self.markTopic
        $0.event = payload
      }
      try await Task.sleep(for: Self.markInterval)
    }
  }
}
