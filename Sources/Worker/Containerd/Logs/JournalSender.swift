import ClusterModel
import Glibc
import LogFiles

/// Sends a container's lines to journald, and never waits for it: https://systemd.io/JOURNAL_NATIVE_PROTOCOL/
///
/// Lines that journald does not accept at once are queued. When the queue is full, lines are dropped and counted.
package struct JournalSender {
  package static let socketPath = "/run/systemd/journal/socket"
  /// The limit of the queue, which absorbs bursts that the pipe and journald's own queue cannot hold.
  static let mostQueuedBytes = 8 << 20

  private let path: String
  /// `NAME=VALUE` lines, which every entry ends with.
  private let fields: [UInt8]
  private var descriptor: Int32 = -1
  private var queue: ArraySlice<[UInt8]> = []
  private var queuedBytes = 0
  private var dropped = 0

  init(fields: String, path: String = socketPath) {
    self.fields = Array("\(fields)\n".utf8)
    self.path = path
  }

  /// The descriptor to poll before the next `send`. It is negative while the queue is empty.
  var readiness: pollfd { pollfd(fd: queue.isEmpty ? -1 : descriptor, events: Int16(POLLOUT), revents: 0) }
  var isIdle: Bool { queue.isEmpty }

  /// - Parameter records: whole records of a log file.
  mutating func append(_ records: [UInt8]) {
    var start = 0
    while let end = records[start...].firstIndex(of: UInt8(ascii: "\n")) {
      defer { start = end + 1 }
      // After an overflow, keep dropping lines until the queue is empty, so that one entry can report the whole gap.
      guard dropped == 0, queuedBytes < Self.mostQueuedBytes, let record = LogRecord(records[start..<end]) else {
        dropped += 1
        continue
      }
      let partial = record.isComplete ? "" : "CONTAINER_PARTIAL_MESSAGE=true\n"
      // Strip a terminal's carriage return, which would make journalctl treat the line as binary.
      let text = record.bytes.last == UInt8(ascii: "\r") ? record.bytes.dropLast() : record.bytes[...]
      enqueue(Array(text), priority: record.stream == .stdout ? LOG_INFO : LOG_ERR, extra: partial)
    }
  }

  /// Sends as many queued entries as journald accepts without blocking.
  mutating func send() {
    while let entry = queue.first, transmit(entry) {
      queue[queue.startIndex] = []
      queue.removeFirst()
      queuedBytes -= entry.count
      guard dropped > 0, queuedBytes < Self.mostQueuedBytes / 2 else { continue }
      let text = "warren: \(dropped) lines are missing here because the journal did not keep up; see 'warren task logs'"
      dropped = 0
      enqueue(Array(text.utf8), priority: LOG_WARNING)
    }
    if queue.isEmpty { queue = [] }
  }

  /// Sends the queued entries while journald keeps taking them, for about five seconds at most, and disconnects.
  mutating func close() {
    let end = ContinuousClock.now + .seconds(5)
    repeat {
      send()
      var socket = readiness
      if socket.fd < 0 || poll(&socket, 1, 1000) <= 0 { break }
    } while .now < end
    disconnect()
  }

  private mutating func enqueue(_ message: [UInt8], priority: Int32, extra: String = "") {
    // A record contains no line feed, so a container's output cannot inject a journal field.
    let entry = Array("PRIORITY=\(priority)\n\(extra)MESSAGE=".utf8) + message + [UInt8(ascii: "\n")]
    queue.append(entry)
    queuedBytes += entry.count
  }

  private mutating func transmit(_ entry: [UInt8]) -> Bool {
    let datagram = entry + fields
    // Try twice, because a restarted journald may have a new socket.
    for _ in 0..<2 where descriptor >= 0 || connect() {
      if Glibc.send(descriptor, datagram, datagram.count, 0) >= 0 || errno == EMSGSIZE { return true }
      if errno == EAGAIN { return false }
      disconnect()
    }
    return false
  }

  private mutating func connect() -> Bool {
    let type = SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
    descriptor = socket(AF_UNIX, Int32(type), 0)
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8.prefix($0.count - 1)) }
    let status = withUnsafePointer(to: &address) { address in
      address.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        Glibc.connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
    if status != 0 { disconnect() }
    return status == 0
  }

  private mutating func disconnect() {
    if descriptor >= 0 { Glibc.close(descriptor) }
    descriptor = -1
  }
}
