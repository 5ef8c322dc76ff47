import ClusterModel
import Foundation
import Sockets
import Synchronization

/// Answers the DNS queries of a node's containers. A single thread answers UDP queries for cluster names. Forwarded
/// queries and TCP connections can block, so each gets its own thread. The threads per container are limited.
final class ResolverServer: Sendable {
  struct Client: Sendable {
    var address: IPv4Address
    var sockets: ResolverSockets
    /// The forwarder to the container's own DNS servers, if it has any.
    var forwarder: Forwarder?
  }

  struct State {
    var zone = Zone()
    var forwarder = Forwarder()
    var clients: [String: Client] = [:]
    /// The forwarders of containers whose `serve` message has not arrived yet.
    var newForwarders: [String: Forwarder] = [:]
    var counts: [String: Int] = [:]
    var threads: [IPv4Address: Int] = [:]
  }

  private static let threadsPerClient = 1024
  private static let threadsInAll = 4096
  private static let idleSeconds = 10

  let state = Mutex(State())
  /// Tells `run` that the clients have changed.
  private let wakeUp: (reader: Socket, writer: Socket)

  init() throws(SystemError) {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue), 0, &ends) == 0 else {
      throw SystemError()
    }
    wakeUp = (Socket(adopting: ends[0]), Socket(adopting: ends[1]))
  }

  func changeClients(_ change: (inout [String: Client]) -> Void) {
    state.withLock { change(&$0.clients) }
    try? wakeUp.writer.send([0])
  }

  func run() -> Never {
    while true { serve(state.withLock { Array($0.clients.values) }) }
  }

  /// Answers these clients until the set of clients changes.
  private func serve(_ clients: [Client]) {
    let sockets = clients.flatMap { [$0.sockets.udp, $0.sockets.tcp] } + [wakeUp.reader]
    var sources = sockets.map { pollfd(fd: $0.descriptor, events: Int16(POLLIN), revents: 0) }
    while true {
      guard poll(&sources, nfds_t(sources.count), -1) > 0 else { continue }
      if sources[sources.count - 1].revents != 0 { break }
      for (number, client) in clients.enumerated() {
        if sources[2 * number].revents != 0 { answerDatagrams(of: client) }
        if sources[2 * number + 1].revents != 0, let connection = try? client.sockets.tcp.accept() {
          _ = spawn(for: client.address) { self.converse(connection, with: client) }
        }
      }
    }
    while (try? wakeUp.reader.receive(atMost: 1)) != nil {}
  }

  /// Answers at most 32 queries, so that one container cannot starve the others.
  private func answerDatagrams(of client: Client) {
    let socket = client.sockets.udp
    for _ in 0..<32 {
      guard let (bytes, sender) = try? socket.receive(atMost: 4096) else { return }
      guard let query = DNSQuery(bytes) else { continue }
      if let reply = localReply(to: query, from: client, limit: query.udpLimit) {
        socket.send(reply, to: sender)
        continue
      }
      let isForwarded = spawn(for: client.address) {
        socket.send(self.forward(query, of: client, overTCP: false), to: sender)
      }
      if !isForwarded { socket.send(query.reply(.serverFailure), to: sender) }
    }
  }

  private func converse(_ connection: Socket, with client: Client) {
    connection.setTimeout(seconds: Self.idleSeconds)
    while let query = (try? connection.receiveFramed()).flatMap(DNSQuery.init) {
      let reply =
        localReply(to: query, from: client, limit: Int(UInt16.max)) ?? forward(query, of: client, overTCP: true)
      if (try? connection.send(framed: reply)) == nil { return }
    }
  }

  /// The resolver's own reply; nil if the query must be forwarded.
  private func localReply(to query: DNSQuery, from client: Client, limit: Int) -> [UInt8]? {
    state.withLock { state in
      let outcome: String
      let reply: [UInt8]
      if let problem = query.problem {
        (outcome, reply) = ("invalid", query.reply(problem))
      } else {
        let type = query.isInternetClass ? query.type : 0
        let hasOwnServers = client.forwarder != nil
        switch state.zone.answer(query.name, type: type, from: client.address, hasOwnServers: hasOwnServers) {
        case .records(let records):
          (outcome, reply) = ("answered", query.reply(.noError, records: records, limit: limit))
        case .noSuchName: (outcome, reply) = ("not_found", query.reply(.noSuchName))
        case .blocked: (outcome, reply) = ("blocked", query.reply(.serverFailure))
        case .forward: return nil
        }
      }
      state.counts[outcome, default: 0] += 1
      return reply
    }
  }

  private func forward(_ query: DNSQuery, of client: Client, overTCP: Bool) -> [UInt8] {
    let response = (client.forwarder ?? state.withLock { $0.forwarder }).ask(query, overTCP: overTCP)
    state.withLock { $0.counts[response == nil ? "failed" : "forwarded", default: 0] += 1 }
    guard let response else { return query.reply(.serverFailure) }
    // The upstream server may return NXDOMAIN for a name that is also a cluster alias. Send an empty answer instead,
    // because NXDOMAIN makes caches drop the alias's addresses too (RFC 2308, section 5).
    let isDenied = response.count > 3 && UInt16(response[3] & 0x0F) == DNSQuery.ResponseCode.noSuchName.rawValue
    return isDenied && hasAddresses(query.name, for: client) ? query.reply(.noError) : response
  }

  private func hasAddresses(_ name: String, for client: Client) -> Bool {
    let answer = state.withLock { $0.zone.answer(name, type: DNSQuery.RecordType.address, from: client.address) }
    return if case .records = answer { true } else { false }
  }

  /// Runs `work` on a new thread. Returns false if the client, or all clients together, have too many threads.
  private func spawn(for client: IPv4Address, _ work: @escaping @Sendable () -> Void) -> Bool {
    let hasRoom = state.withLock { state in
      guard state.threads[client, default: 0] < Self.threadsPerClient,
        state.threads.values.reduce(0, +) < Self.threadsInAll
      else {
        state.counts["overloaded", default: 0] += 1
        return false
      }
      state.threads[client, default: 0] += 1
      return true
    }
    guard hasRoom else { return false }
    let thread = Thread {
      work()
      self.state.withLock { $0.threads[client] = $0.threads[client].flatMap { $0 > 1 ? $0 - 1 : nil } }
    }
    thread.stackSize = 256 << 10
    thread.start()
    return true
  }
}
