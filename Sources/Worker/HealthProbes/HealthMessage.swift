import SwiftProtobuf

/// Encodes the request and decodes the response of `grpc.health.v1.Health/Check`. A gRPC frame is a compression flag
/// (0), a length and a protobuf message. Each message has one field, so it is coded as a protobuf wrapper type.
enum HealthMessage {
  /// A health status, printed as the protocol names it.
  struct Status: Hashable, CustomStringConvertible {
    static let serving = Status(number: 1)
    private static let names = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"]

    let number: UInt64

    var description: String { number < Self.names.count ? Self.names[Int(number)] : "unknown health status \(number)" }
  }

  static func request(service: String) -> [UInt8] {
    // Encoding fails only above 2 GiB.
    let message: [UInt8] = (try? Google_Protobuf_StringValue(service).serializedBytes()) ?? []
    return [0] + length(message.count) + message
  }

  /// Parses a response; nil if it is malformed. An omitted status field is read as 0, the protobuf default.
  static func status(in framed: [UInt8]) -> Status? {
    let rest = Array(framed.dropFirst(5))
    guard framed.count >= 5, framed[0] == 0, Array(framed[1..<5]) == length(rest.count) else { return nil }
    return try? Status(number: Google_Protobuf_UInt64Value(serializedBytes: rest).value)
  }

  private static func length(_ count: Int) -> [UInt8] { withUnsafeBytes(of: UInt32(count).bigEndian) { Array($0) } }
}
