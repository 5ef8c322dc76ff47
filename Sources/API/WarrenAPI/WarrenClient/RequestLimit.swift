import ClusterModel
package import GRPCCore
import SwiftProtobuf
import Synchronization
import WarrenProto

/// Refuses an oversized message before it is sent, because a manager would close the stream without an error status.
package struct RequestLimit: ClientInterceptor {
  /// The size limit of one message. A service's spec has a much lower limit, `ServiceSpec.mostBytes`.
  package static let mostBytes = 4 << 20

  package init() {}

  package func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingClientRequest<Input>, context: ClientContext,
    next: (StreamingClientRequest<Input>, ClientContext) async throws -> StreamingClientResponse<Output>
  ) async throws -> StreamingClientResponse<Output> {
    let refusal = Refusal()
    let method = context.descriptor.method
    var request = request
    request.producer = { [producer = request.producer] writer in
      try await producer(
        RPCWriter(
          wrapping: LimitedWriter(base: writer) { message in
            guard let error = Self.refusal(of: message, method: method) else { return }
            refusal.error.withLock { $0 = error }
            throw error
          }))
    }
    // If a message was too large, throw that error. The aborted stream itself only reports a cancellation.
    let response: StreamingClientResponse<Output>
    do { response = try await next(request, context) } catch { throw refusal.error.withLock { $0 } ?? error }
    if let error = refusal.error.withLock({ $0 }) { return StreamingClientResponse(of: Output.self, error: error) }
    return response
  }

  private static func refusal(of message: some Sendable, method: String) -> RPCError? {
    // Measuring a message means encoding it. These carry most of the bytes that a client sends, in small pieces.
    if case .chunk? = (message as? Warren_V1_CopyToTaskRequest)?.input { return nil }
    if case .stdin? = (message as? Warren_V1_ExecRequest)?.input { return nil }
    guard let message = message as? any SwiftProtobuf.Message, let bytes = try? message.serializedBytes() as [UInt8]
    else { return nil }
    let size = bytes.count
    guard size > mostBytes else { return nil }
    return RPCError(
      WarrenError(
        .invalidArgument,
        "the request \(method) is too large; it has \(size) bytes, and a manager takes at most \(mostBytes) (\(ByteCount.text(Int64(mostBytes)))); send less at once"
      ))
  }

  /// Holds the error for an oversized message, to pass it from the stream's writer to the interceptor.
  private final class Refusal: Sendable {
    let error = Mutex<RPCError?>(nil)
  }
}

private struct LimitedWriter<Element: Sendable>: RPCWriterProtocol {
  let base: RPCWriter<Element>
  let check: @Sendable (Element) throws -> Void

  func write(_ element: Element) async throws {
    try check(element)
    try await base.write(element)
  }

  func write(contentsOf elements: some Sequence<Element>) async throws {
    for element in elements { try await write(element) }
  }
}
