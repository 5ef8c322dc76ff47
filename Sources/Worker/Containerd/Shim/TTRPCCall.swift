import ClusterModel
import FoundationEssentials
import SwiftProtobuf

/// One call over ttrpc, which shims use instead of gRPC. The request and the response are each one frame with a 10-byte
/// header: https://github.com/containerd/ttrpc/blob/main/PROTOCOL.md
struct TTRPCCall: Sendable {
  var service: String
  var method: String
  var payload: [UInt8]

  private static let headerSize = 10
  private static let requestType: UInt8 = 1
  /// The largest message that the protocol allows.
  private static let sizeLimit = 4 << 20

  /// Encodes the request as a frame with stream id 1.
  func frame() throws -> [UInt8] {
    let message: [UInt8] = try Ttrpc_Request.with {
      $0.service = service
      $0.method = method
      $0.payload = Data(payload)
    }.serializedBytes()
    let size = UInt32(message.count)
    let header = [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: size >> $0) } + [0, 0, 0, 1, Self.requestType, 0]
    return header + message
  }

  /// - Returns: the response's payload; nil until the whole frame has arrived.
  /// - Throws: `WarrenError` with the shim's message if it refused, or `.dataLoss` for a malformed response.
  static func answer(in bytes: [UInt8]) throws -> [UInt8]? {
    guard bytes.count >= headerSize else { return nil }
    let size = bytes[0..<4].reduce(0) { $0 << 8 | Int($1) }
    guard size <= sizeLimit else { throw malformed }
    guard bytes.count >= headerSize + size else { return nil }
    let message = Array(bytes[headerSize..<(headerSize + size)])
    guard let response = try? Ttrpc_Response(serializedBytes: message) else { throw malformed }
    guard response.status == Ttrpc_Status() else {
      throw WarrenError(.internalError, "the shim refused: \(response.status.message)")
    }
    return Array(response.payload)
  }

  private static let malformed = WarrenError(.dataLoss, "the shim's answer is not valid ttrpc")
}
