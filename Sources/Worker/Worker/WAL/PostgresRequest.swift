import ClusterModel
import Sockets
import VolumeStorage

/// A message of PostgreSQL's protocol, mostly from a client to a server.
/// https://www.postgresql.org/docs/current/protocol-message-formats.html
/// https://www.postgresql.org/docs/current/protocol-replication.html
struct PostgresRequest: Equatable {
  private static let version3: UInt32 = 196_608

  /// Nil for the startup message, which has no type.
  var type: Character?
  var body: [UInt8]

  init(type: Character?, body: [UInt8]) {
    self.type = type
    self.body = body
  }

  /// Reads a message. Blocks.
  init(from socket: Socket, isFirst: Bool, atMost mostBytes: Int = 1024) throws {
    type = isFirst ? nil : Character(Unicode.Scalar(try socket.receive(exactly: 1)[0]))
    let count = Int(UInt32(bigEndian: UInt32(nativeBytes: try socket.receive(exactly: 4)[...]))) - 4
    guard (0...mostBytes).contains(count) else { throw Self.refusal }
    body = try socket.receive(exactly: count)
  }

  /// - Parameter database: nil for physical replication, in which the server runs no SQL.
  static func startup(user: String, as name: String, database: String? = nil) -> PostgresRequest {
    let purpose = database.map { ["database", $0] } ?? ["replication", "true"]
    let words = ["user", String(user.prefix { $0 != "\0" }), "application_name", name] + purpose + [""]
    return PostgresRequest(type: nil, body: version3.bigEndian.nativeBytes + words.flatMap { Array($0.utf8) + [0] })
  }

  static var refusal: WarrenError {
    WarrenError(.permissionDenied, "the standby server asked for more than the log; use an image of PostgreSQL")
  }

  var bytes: [UInt8] {
    (type?.asciiValue.map { [$0] } ?? []) + UInt32(body.count + 4).bigEndian.nativeBytes + body
  }

  /// How far the standby has flushed and replayed the log, if this is a standby status update.
  var positions: (flushed: WALPosition, replayed: WALPosition)? {
    guard isStatusUpdate else { return nil }
    return (WALPosition(nativeBytes: body[9..<17]).bigEndian, WALPosition(nativeBytes: body[17..<25]).bigEndian)
  }

  /// Whether this is a hot standby's feedback, which would keep the primary from removing dead rows.
  var isFeedback: Bool { type == "d" && body.first == UInt8(ascii: "h") }

  private var isStatusUpdate: Bool { type == "d" && body.count == 34 && body[0] == UInt8(ascii: "r") }

  /// Whether the message only reads the log. This rules out slots and base backups, which can fill the server's disk.
  var onlyReadsLog: Bool {
    switch type {
    case "Q":
      let command =
        #/
        (?: IDENTIFY_SYSTEM | TIMELINE_HISTORY \ [0-9]+ | START_REPLICATION \ [0-9A-F]+/[0-9A-F]+ \ TIMELINE \ [0-9]+ )
        \x00
        /#
      return String(decoding: body, as: UTF8.self).wholeMatch(of: command) != nil
    case "d": return isStatusUpdate
    // The end of the stream, and of the connection.
    case "c", "X": return true
    default: return false
    }
  }
}
