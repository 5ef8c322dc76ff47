import ClusterModel
import Glibc
import Sockets
import VolumeStorage

/// The daemon's own connection to a PostgreSQL server, which has to trust its loopback interface. All calls block.
/// https://www.postgresql.org/docs/current/protocol-flow.html
struct PostgresSession: Sendable {
  /// The server's refusal. https://www.postgresql.org/docs/current/errcodes-appendix.html
  struct Failure: Error {
    var code: String

    /// Whether the server is starting, stopping or recovering from a crash.
    var isPassing: Bool { code.hasPrefix("57") }
    var isOfAccess: Bool { code.hasPrefix("28") || code == "42501" }
  }

  private static let mostMessageBytes = 64 << 10

  let socket: Socket

  /// Opens a TCP connection in the server's network namespace.
  static func connect(to postmaster: Postmaster) throws -> Socket {
    let socket = try Socket(AF_INET, .stream, in: postmaster.networkNamespace)
    socket.set(TCP_NODELAY, level: Int32(IPPROTO_TCP), to: Int32(1))
    socket.setTimeout(seconds: 30)
    try socket.connect(to: RawAddress(IPv4Address(bytes: [127, 0, 0, 1]), port: postmaster.port))
    return socket
  }

  init(over socket: Socket, _ startup: PostgresRequest) throws {
    self.socket = socket
    try socket.send(startup.bytes)
    _ = try answer()
  }

  /// - Returns: the values of the last row.
  @discardableResult func ask(_ query: String) throws -> [String] {
    try socket.send(PostgresRequest(type: "Q", body: Array(query.utf8) + [0]).bytes)
    return try answer()
  }

  func show(_ setting: String) throws -> String { try ask("SHOW \(setting)").first ?? "" }

  /// Ends the session in the way that the server does not log.
  func end() { try? socket.send(PostgresRequest(type: "X", body: []).bytes) }

  private func answer() throws -> [String] {
    var row: [String] = []
    while true {
      let message = try PostgresRequest(from: socket, isFirst: false, atMost: Self.mostMessageBytes)
      switch message.type {
      // Any other request for authentication asks for a password.
      case "R" where message.body != [0, 0, 0, 0]: throw Failure(code: "28P01")
      case "E":
        let code = message.body.split(separator: 0).first { $0.first == UInt8(ascii: "C") }?.dropFirst() ?? []
        throw Failure(code: String(decoding: code, as: UTF8.self))
      case "D": row = Self.values(of: message.body.dropFirst(2))
      case "Z": return row
      default: break
      }
    }
  }

  private static func values(of row: ArraySlice<UInt8>) -> [String] {
    var rest = row
    var values: [String] = []
    while rest.count >= 4 {
      // The length of a null is -1.
      let count = max(Int(Int32(bigEndian: Int32(nativeBytes: rest.prefix(4)))), 0)
      values.append(String(decoding: rest.dropFirst(4).prefix(count), as: UTF8.self))
      rest = rest.dropFirst(4 + count)
    }
    return values
  }
}
