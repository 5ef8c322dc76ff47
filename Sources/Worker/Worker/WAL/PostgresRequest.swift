import ClusterModel
import Sockets
import VolumeStorage

/// A message from a client to a PostgreSQL server.
/// https://www.postgresql.org/docs/current/protocol-message-formats.html
/// https://www.postgresql.org/docs/current/protocol-replication.html
struct PostgresRequest: Equatable {
  private static let mostBytes = 1024
  private static let version3: UInt32 = 196_608

  /// Nil for the startup message, which has no type.
  var type: Character?
  var body: [UInt8]

  init(type: Character?, body: [UInt8]) {
    self.type = type
    self.body = body
  }

  /// Reads a message. Blocks.
  init(from socket: Socket, isFirst: Bool) throws {
    type = isFirst ? nil : Character(Unicode.Scalar(try socket.receive(exactly: 1)[0]))
    let count = Int(UInt32(bigEndian: UInt32(nativeBytes: try socket.receive(exactly: 4)[...]))) - 4
    guard (0...Self.mostBytes).contains(count) else { throw Self.refusal }
    body = try socket.receive(exactly: count)
  }

  /// The startup message of a connection for physical replication, in which the server runs no SQL.
  static func startup(user: String) -> PostgresRequest {
    let words = ["user", String(user.prefix { $0 != "\0" }), "replication", "true", "application_name", "warren", ""]
    return PostgresRequest(type: nil, body: version3.bigEndian.nativeBytes + words.flatMap { Array($0.utf8) + [0] })
  }

  static var refusal: WarrenError {
    WarrenError(.permissionDenied, "the receiver asked for more than the log; use an image with PostgreSQL's programs")
  }

  var bytes: [UInt8] {
    (type?.asciiValue.map { [$0] } ?? []) + UInt32(body.count + 4).bigEndian.nativeBytes + body
  }

  /// How far the receiver has written the log, if this is a standby status update.
  var writtenPosition: WALPosition? {
    guard type == "d", body.count == 34, body[0] == UInt8(ascii: "r") else { return nil }
    return WALPosition(bigEndian: WALPosition(nativeBytes: body[1..<9]))
  }

  /// Whether the message only reads the log. This rules out slots and base backups, which can fill the server's disk.
  /// A status update must report no flushed or applied position: the server then never counts the receiver as a
  /// synchronous standby, whatever its settings become.
  var onlyReadsLog: Bool {
    switch type {
    case "Q":
      let command =
        #/
        (?: IDENTIFY_SYSTEM | TIMELINE_HISTORY \ [0-9]+ | START_REPLICATION \ [0-9A-F]+/[0-9A-F]+ \ TIMELINE \ [0-9]+
        | SHOW \ (?: data_directory_mode | wal_segment_size | synchronous_standby_names ) ) ;? \x00
        /#
      return String(decoding: body, as: UTF8.self).wholeMatch(of: command) != nil
    case "d": return writtenPosition != nil && body[9..<25].allSatisfy { $0 == 0 }
    // The end of the stream, and of the connection.
    case "c", "X": return true
    default: return false
    }
  }
}
