import ChildProcess
import ClusterModel

/// A TCP or UDP entry of the kernel's connection tracking.
struct TrackedFlow {
  struct Direction: Equatable {
    var source: IPv4Address
    var destination: IPv4Address
    var sourcePort: UInt16
    var destinationPort: UInt16
  }

  /// The addresses and ports of the client's packets.
  var original: Direction
  /// The addresses and ports of the server's packets.
  var reply: Direction
  var isAnswered: Bool
  /// Whether this is a TCP connection in which one end may be waiting for data.
  var isOpen: Bool

  var isTranslated: Bool { original.source != reply.destination || original.destination != reply.source }

  /// - Parameter filter: options of conntrack(8).
  static func all(_ filter: [String] = []) async throws -> [TrackedFlow] {
    // The output limit is large enough for the kernel's default maximum of 262,144 conntrack entries.
    let listing = try await Tool.run("conntrack", ["-L", "-f", "ipv4"] + filter, outputLimit: 1 << 27)
    guard listing.succeeded else { throw WarrenError(.internalError, "conntrack failed: \(listing.errors.trimmed)") }
    return try await offloaded { listing.output.split(separator: "\n").compactMap(TrackedFlow.init) }
  }

  /// - Parameter filter: options of conntrack(8).
  static func delete(_ filter: [String]) async {
    // Drain the output: conntrack prints every flow that it deletes.
    _ = try? await ChildCommand("conntrack", ["-D"] + filter).run(timeout: Tool.timeout) { for try await _ in $0 {} }
  }

  /// Parses a line of `conntrack -L`; nil unless it is a TCP or UDP flow.
  init?(_ line: Substring) {
    let words = line.split(separator: " ")
    let directions = words.indices.filter { words[$0].hasPrefix("src=") }.compactMap { start -> Direction? in
      let values = words[start...].prefix(4).map { $0.drop { $0 != "=" }.dropFirst() }
      guard values.count == 4, let source = IPv4Address(values[0]), let destination = IPv4Address(values[1]),
        let from = UInt16(values[2]), let to = UInt16(values[3])
      else { return nil }
      return Direction(source: source, destination: destination, sourcePort: from, destinationPort: to)
    }
    guard directions.count == 2, words[0] == "tcp" || words[0] == "udp" else { return nil }
    original = directions[0]
    reply = directions[1]
    isAnswered = !words.contains("[UNREPLIED]")
    isOpen = ["ESTABLISHED", "FIN_WAIT", "CLOSE_WAIT"].contains(words[3])
  }
}
