import ClusterModel

/// A DNS query and the replies to it. Formats: RFC 1035 section 4, and RFC 6891 for EDNS.
struct DNSQuery {
  enum ResponseCode: UInt16 {
    case noError = 0, formatError, serverFailure, noSuchName, notImplemented
    case badVersion = 16
  }

  enum Record: Hashable {
    case address(IPv4Address)
    case pointer(String)
  }

  enum RecordType {
    static let address: UInt16 = 1
    static let pointer: UInt16 = 12
    static let options: UInt16 = 41
    static let any: UInt16 = 255
    /// The record types that clients use to locate a host: A, ANY, CNAME, MX, AAAA, SVCB and HTTPS.
    static let locatingHost: Set<UInt16> = [address, any, 5, 15, 28, 64, 65]
  }

  /// The largest UDP reply. This size needs no fragmentation on any IPv6 path: https://www.dnsflagday.net/2020/
  private static let maximumUDPSize: UInt16 = 1232
  private static let headerSize = 12
  private static let timeToLive: UInt8 = 5

  let bytes: [UInt8]
  /// The queried name, in lower case and without the final dot.
  private(set) var name = ""
  private(set) var type: UInt16 = 0
  private(set) var isInternetClass = false
  /// The error to reply with; nil for a valid query.
  private(set) var problem: ResponseCode?
  private var questionEnd = headerSize
  /// The UDP size that the client advertises; nil without EDNS.
  private var advertisedSize: UInt16?

  /// Parses a query. Returns nil for a message that must get no reply: a truncated header, or a response.
  init?(_ bytes: [UInt8]) {
    guard bytes.count >= Self.headerSize, bytes[2] & 0x80 == 0 else { return nil }
    self.bytes = bytes
    if bytes[2] & 0x78 != 0 {
      problem = .notImplemented
    } else if number(at: 4) != 1 || !readQuestion() || !readRecords() {
      problem = .formatError
    }
  }

  /// The largest reply that the client takes over UDP.
  var udpLimit: Int { Int(min(max(advertisedSize ?? 0, 512), Self.maximumUDPSize)) }

  /// Builds a reply with as many records as fit in `limit`, and sets the truncation flag if some are left out. A
  /// truncated reply must not be empty, because musl uses it as it is instead of retrying.
  func reply(_ code: ResponseCode, records: [Record] = [], limit: Int = 512) -> [UInt8] {
    let options: [UInt8] =
      advertisedSize == nil
      ? [] : [0, 0, 41] + Self.bytes(Self.maximumUDPSize) + [UInt8(code.rawValue >> 4), 0, 0, 0, 0, 0]
    var reply = Array(bytes[..<questionEnd])
    var count: UInt16 = 0
    for record in records {
      let encoded = Self.encode(record)
      if reply.count + encoded.count + options.count > limit { break }
      reply += encoded
      count += 1
    }
    let isAuthoritative = code == .noError || code == .noSuchName
    reply[2] = 0x80 | (bytes[2] & 0x79) | (isAuthoritative ? 0x04 : 0) | (count < records.count ? 0x02 : 0)
    reply[3] = 0x80 | UInt8(code.rawValue & 15)
    let counts: [UInt16] = [questionEnd > Self.headerSize ? 1 : 0, count, 0, options.isEmpty ? 0 : 1]
    reply.replaceSubrange(4..<Self.headerSize, with: counts.flatMap(Self.bytes))
    return reply + options
  }

  /// Whether the message is a response with this query's id.
  func isAnswered(by response: [UInt8]) -> Bool {
    response.count >= Self.headerSize && response[..<2] == bytes[..<2] && response[2] & 0x80 != 0
  }

  private mutating func readQuestion() -> Bool {
    var text: [UInt8] = []
    var offset = Self.headerSize
    while offset < bytes.count, bytes[offset] != 0 {
      let end = offset + 1 + Int(bytes[offset])
      guard bytes[offset] < 64, end < bytes.count, end - Self.headerSize < 255 else { return false }
      if !text.isEmpty { text.append(UInt8(ascii: ".")) }
      // Lowercase the label. A dot inside it becomes a zero byte, so that it is not mistaken for a separator.
      for byte in bytes[offset + 1..<end] {
        text.append(byte == UInt8(ascii: ".") ? 0 : (65...90).contains(byte) ? byte + 32 : byte)
      }
      offset = end
    }
    guard let type = number(at: offset + 1), let kind = number(at: offset + 3) else { return false }
    (name, self.type, isInternetClass, questionEnd) = (
      String(decoding: text, as: UTF8.self), type, kind == 1, offset + 5
    )
    return true
  }

  /// Looks for the EDNS record.
  private mutating func readRecords() -> Bool {
    var offset = questionEnd
    for _ in 0..<[6, 8, 10].reduce(0, { $0 + Int(number(at: $1) ?? 0) }) {
      while offset < bytes.count, (1..<64).contains(bytes[offset]) { offset += 1 + Int(bytes[offset]) }
      // The name ends with the root, or with a pointer to an earlier name.
      guard offset < bytes.count, bytes[offset] == 0 || bytes[offset] >= 0xc0 else { return false }
      offset += bytes[offset] == 0 ? 1 : 2
      guard let length = number(at: offset + 8), offset + 10 + Int(length) <= bytes.count else { return false }
      if number(at: offset) == RecordType.options {
        guard advertisedSize == nil else { return false }
        advertisedSize = number(at: offset + 2)
        if bytes[offset + 5] != 0 { problem = .badVersion }
      }
      offset += 10 + Int(length)
    }
    return true
  }

  private func number(at offset: Int) -> UInt16? {
    offset + 2 <= bytes.count ? UInt16(bytes[offset]) << 8 | UInt16(bytes[offset + 1]) : nil
  }

  static func bytes(_ number: UInt16) -> [UInt8] { [UInt8(number >> 8), UInt8(number & 255)] }

  private static func encode(_ record: Record) -> [UInt8] {
    var (type, data) = (RecordType.address, [UInt8]())
    switch record {
    case .address(let address): data = address.bytes
    case .pointer(let name):
      type = RecordType.pointer
      for label in name.utf8.split(separator: UInt8(ascii: ".")).map({ $0.prefix(63) }) {
        data += [UInt8(label.count)] + label
      }
      data.append(0)
    }
    // The record's name is a compression pointer to the name in the question.
    return [0xc0, UInt8(headerSize), 0, UInt8(type), 0, 1, 0, 0, 0, timeToLive] + bytes(UInt16(data.count)) + data
  }
}
