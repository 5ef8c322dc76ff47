import Glibc
import Sockets

/// Requests to the kernel over netlink. Format: netlink(7).
struct NetlinkSocket {
  enum Family: Int32 { case route = 0, generic = 16 }

  struct Flags: OptionSet {
    let rawValue: UInt16
    static let replace = Flags(rawValue: 0x100)
    static let exclusive = Flags(rawValue: 0x200)
    static let create = Flags(rawValue: 0x400)
    static let dump = Flags(rawValue: 0x300)
  }

  private static let headerSize = 16
  /// `NLM_F_REQUEST | NLM_F_ACK`.
  private static let acknowledgedRequest: UInt16 = 5
  /// The message types that end a reply: `NLMSG_ERROR` (also used to acknowledge) and `NLMSG_DONE`.
  private static let lastTypes: Set<UInt16> = [2, 3]

  private let socket: Socket

  /// - Parameter namespace: the path of a network namespace; nil for the node's.
  init(_ family: Family, in namespace: String? = nil) throws(SystemError) {
    socket = try Socket(AF_NETLINK, .raw(protocol: family.rawValue), in: namespace)
  }

  /// - Returns: the payload of each reply.
  @discardableResult
  func request(_ type: UInt16, _ flags: Flags = [], _ payload: [UInt8]) throws(SystemError) -> [ArraySlice<UInt8>] {
    let length = UInt32(Self.headerSize + payload.count)
    let header: [UInt8] =
      length.nativeBytes + type.nativeBytes + (flags.rawValue | Self.acknowledgedRequest).nativeBytes
    try socket.send(header + UInt64(0).nativeBytes + payload)
    var replies: [ArraySlice<UInt8>] = []
    while true {
      var rest = try socket.receive(atMost: 1 << 15).bytes[...]
      while case let length = Int(UInt32(nativeBytes: rest)), length >= Self.headerSize {
        let payload = rest.prefix(length).dropFirst(Self.headerSize)
        if Self.lastTypes.contains(UInt16(nativeBytes: rest.dropFirst(4))) {
          let status = Int32(nativeBytes: payload)
          if status < 0 { throw SystemError(-status) }
          return replies
        }
        replies.append(payload)
        rest = rest.dropFirst((length + 3) & ~3)
      }
    }
  }
}

/// Type-length-value attributes, each padded to four bytes.
enum NetlinkAttribute {
  private static let nestedFlag: UInt16 = 0x8000

  static func bytes(_ type: UInt16, _ value: [UInt8]) -> [UInt8] {
    UInt16(4 + value.count).nativeBytes + type.nativeBytes + value + [UInt8](repeating: 0, count: -value.count & 3)
  }

  static func number(_ type: UInt16, _ value: some FixedWidthInteger & BitwiseCopyable) -> [UInt8] {
    bytes(type, value.nativeBytes)
  }
  static func text(_ type: UInt16, _ value: String) -> [UInt8] { bytes(type, Array(value.utf8) + [0]) }
  static func nested(_ type: UInt16, _ attributes: [[UInt8]]) -> [UInt8] {
    bytes(type | nestedFlag, attributes.flatMap(\.self))
  }

  static func list(_ bytes: ArraySlice<UInt8>?) -> [(type: UInt16, value: ArraySlice<UInt8>)] {
    var (rest, attributes) = (bytes ?? [], [(type: UInt16, value: ArraySlice<UInt8>)]())
    while case let length = Int(UInt16(nativeBytes: rest)), length >= 4 {
      attributes.append((UInt16(nativeBytes: rest.dropFirst(2)) & ~nestedFlag, rest.prefix(length).dropFirst(4)))
      rest = rest.dropFirst((length + 3) & ~3)
    }
    return attributes
  }

  static func byType(_ bytes: ArraySlice<UInt8>?) -> [UInt16: ArraySlice<UInt8>] {
    Dictionary(list(bytes).map { ($0, $1) }) { $1 }
  }
}
