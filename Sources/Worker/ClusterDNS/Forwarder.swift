import ClusterModel
import FoundationEssentials
import Glibc
import Sockets

/// Forwards queries upstream, each from a random source port. The node's DNS servers are queried from the node's
/// network namespace. DNS servers that are configured for a container are queried from the container's namespace.
struct Forwarder {
  /// How long to wait for a server, as in Docker.
  private static let timeoutSeconds = 4
  /// How long to wait for a server before also asking the next. If two servers do not respond, the third can still
  /// answer within the 5 s timeout of glibc and musl.
  private static let headStartSeconds = 2
  /// The response codes SERVFAIL, NOTIMP and REFUSED, after which another server may still have the answer.
  private static let failures: Set<UInt8> = [2, 4, 5]

  /// The servers from `--dns` or the container's settings; if empty, the node's own are used.
  var chosen: [String] = []
  /// Sockets in the container's network namespace; nil to ask from the node's network.
  var pools: (udp: SocketPool, tcp: SocketPool)?

  /// The first usable response; nil when there is none.
  func ask(_ query: DNSQuery, overTCP: Bool) -> [UInt8]? {
    let file = chosen.isEmpty ? try? String(contentsOfFile: "/etc/resolv.conf", encoding: .utf8) : nil
    let servers = (chosen.isEmpty ? Self.servers(in: file ?? "") : chosen).prefix(3)
    let pool = overTCP ? pools?.tcp : pools?.udp
    var pending: [Socket] = []
    defer { for socket in pending { pool?.add(socket) } }
    for (number, server) in servers.enumerated() {
      // If the pool is empty, reuse this query's oldest socket. Otherwise a dead server could tie up all the sockets.
      if let pool, pool.isEmpty, !pending.isEmpty { pool.add(pending.removeFirst()) }
      if let socket = send(query, to: server, overTCP: overTCP, from: pool) { pending.append(socket) }
      let isLast = number == servers.count - 1
      while let index = Self.firstReadable(pending, within: isLast ? Self.timeoutSeconds : Self.headStartSeconds) {
        let socket = pending.remove(at: index)
        let response = try? overTCP ? socket.receiveFramed() : socket.receive(atMost: 1 << 16).bytes
        pool?.add(socket)
        if let response, query.isAnswered(by: response), !Self.failures.contains(response[3] & 15) { return response }
        if !isLast { break }
      }
    }
    return nil
  }

  /// Returns the name servers in a resolv.conf, or the local machine if the file names none: resolv.conf(5).
  static func servers(in file: String) -> [String] {
    let servers = file.split(whereSeparator: \.isNewline).compactMap { line -> String? in
      let words = line.split(whereSeparator: \.isWhitespace)
      return words.count > 1 && words[0] == "nameserver" ? String(words[1]) : nil
    }
    return servers.isEmpty ? ["127.0.0.1"] : servers
  }

  private func send(_ query: DNSQuery, to server: String, overTCP: Bool, from pool: SocketPool?) -> Socket? {
    guard let address = RawAddress(HostPort(host: server, port: 53)) else { return nil }
    let socket =
      if let pool { pool.take(withinSeconds: Self.timeoutSeconds) } else {
        try? Socket(address.family, overTCP ? .stream : .datagram)
      }
    guard let socket else { return nil }
    socket.setTimeout(seconds: Self.timeoutSeconds)
    do {
      try socket.connect(to: address)
      try overTCP ? socket.send(framed: query.bytes) : socket.send(query.bytes)
      return socket
    } catch {
      pool?.add(socket)
      return nil
    }
  }

  private static func firstReadable(_ sockets: [Socket], within seconds: Int) -> Int? {
    var sources = sockets.map { pollfd(fd: $0.descriptor, events: Int16(POLLIN), revents: 0) }
    guard !sources.isEmpty, poll(&sources, nfds_t(sources.count), Int32(seconds * 1000)) > 0 else { return nil }
    return sources.firstIndex { $0.revents != 0 }
  }
}

/// Over TCP, each message is preceded by its length: RFC 1035 section 4.2.2.
extension Socket {
  func send(framed message: [UInt8]) throws { try send(DNSQuery.bytes(UInt16(clamping: message.count)) + message) }

  func receiveFramed() throws -> [UInt8] {
    try receive(exactly: try receive(exactly: 2).reduce(0) { $0 << 8 | Int($1) })
  }
}
