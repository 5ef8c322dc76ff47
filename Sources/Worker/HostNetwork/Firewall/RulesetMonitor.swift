import Foundation
import Glibc

/// Reports nftables transactions, from the kernel's netlink notifications. Formats: netlink(7), and the kernel's
/// include/uapi/linux/netfilter/nf_tables.h.
struct RulesetMonitor {
  enum Event: Equatable {
    /// A transaction changed these tables. Changes to the elements of sets do not count.
    case committed(tables: Set<String>)
    /// Notifications were dropped.
    case overflow
  }

  private static let netfilter: Int32 = 12
  private static let nftablesGroup: UInt32 = 1 << 6
  /// `NFT_MSG_NEWGEN`, the last message of each transaction.
  private static let newGeneration = 10 << 8 | 15

  /// `NFT_MSG_NEWSETELEM` and `NFT_MSG_DELSETELEM`.
  private static let elementChanges: Set<Int> = [10 << 8 | 12, 10 << 8 | 14]
  private var tables: Set<String> = []

  /// Subscribes to the notifications; nil when the kernel refuses.
  static func events() -> AsyncStream<Event>? {
    let netlink = socket(AF_NETLINK, Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue), netfilter)
    // struct sockaddr_nl: family, padding, port, groups.
    var address = (UInt16(AF_NETLINK), UInt16(0), UInt32(0), nftablesGroup)
    let bound = withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(netlink, $0, 12) }
    }
    guard bound == 0 else {
      close(netlink)
      return nil
    }
    // Use a large buffer: a port range sends thousands of messages, and an overflow must be treated as a change by
    // another program.
    var size: Int32 = 16 << 20
    setsockopt(netlink, SOL_SOCKET, SO_RCVBUFFORCE, &size, 4)
    let (events, sink) = AsyncStream.makeStream(of: Event.self)
    var ends: [Int32] = [-1, -1]
    socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends)
    sink.onTermination = { [end = ends[1]] _ in close(end) }
    Thread.detachNewThread { [stop = ends[0]] in
      defer { for descriptor in [netlink, stop] { close(descriptor) } }
      read(netlink, until: stop, into: sink)
    }
    return events
  }

  private static func read(_ netlink: Int32, until stop: Int32, into sink: AsyncStream<Event>.Continuation) {
    var monitor = RulesetMonitor()
    var datagram = [UInt8](repeating: 0, count: 1 << 16)
    var sources = [netlink, stop].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    while poll(&sources, 2, -1) >= 0 || errno == EINTR, sources[1].revents == 0 {
      let count = recv(netlink, &datagram, datagram.count, Int32(MSG_DONTWAIT))
      if count < 0, errno == ENOBUFS {
        // Discard the queued messages. They begin a transaction whose last messages were lost in the overflow.
        while recv(netlink, &datagram, datagram.count, Int32(MSG_DONTWAIT)) > 0 {}
        monitor = RulesetMonitor()
        sink.yield(.overflow)
      }
      for event in monitor.parse(Array(datagram.prefix(max(count, 0)))) { sink.yield(event) }
    }
  }

  /// Each message has a 16-byte header, a 4-byte netfilter header, and attributes. The first attribute names the table.
  mutating func parse(_ datagram: [UInt8]) -> [Event] {
    func number(_ offset: Int) -> Int {
      datagram.withUnsafeBytes { Int($0.loadUnaligned(fromByteOffset: offset, as: UInt16.self)) }
    }
    var events: [Event] = []
    var start = 0
    while start + 24 <= datagram.count, number(start) >= 24 {
      if number(start + 4) == Self.newGeneration {
        if !tables.isEmpty { events.append(.committed(tables: tables)) }
        tables = []
      } else if !Self.elementChanges.contains(number(start + 4)) {
        tables.insert(String(decoding: datagram[(start + 24)...].prefix { $0 != 0 }, as: UTF8.self))
      }
      start += (number(start) + 3) & ~3
    }
    return events
  }
}
