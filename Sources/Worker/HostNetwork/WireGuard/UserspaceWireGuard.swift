import ChildProcess
import ClusterModel
import Glibc
import Sockets

/// wireguard-go, over its unix socket. Protocol: https://www.wireguard.com/xplatform/
struct UserspaceWireGuard: WireGuardDevice {
  let implementation = "wireguard-go"
  let name: String

  /// Starts the wireguard-go process, which outlives the daemon and exits when its device is deleted.
  func start() async throws {
    guard let program = SearchPath().find("wireguard-go") else {
      throw WarrenError(
        .failedPrecondition,
        "this kernel has no WireGuard, and wireguard-go is not installed; run: apt-get install wireguard-go")
    }
    try await Tool.detach(program, ["--foreground", name])
    for _ in 0..<500 {
      if (try? read()) != nil { return }
      try await Task.sleep(for: .milliseconds(20))
    }
    throw WarrenError(
      .failedPrecondition, "wireguard-go did not start; it needs /dev/net/tun; to see why, run: wireguard-go -f \(name)"
    )
  }

  func read() throws -> WireGuardState {
    var state = WireGuardState()
    var current: [UInt8] = []
    for (key, value) in try request(["get=1"]) {
      switch key {
      case "listen_port": state.port = UInt16(value) ?? 0
      case "public_key":
        current = Self.bytes(value)
        state.peers[current] = WireGuardPeer()
      case "endpoint": state.peers[current]?.reading.endpoint = HostPort(value)
      case "rx_bytes": state.peers[current]?.reading.receivedBytes = UInt64(value) ?? 0
      case "tx_bytes": state.peers[current]?.reading.sentBytes = UInt64(value) ?? 0
      case "persistent_keepalive_interval": state.peers[current]?.keepaliveSeconds = UInt16(value) ?? 0
      case "last_handshake_time_sec" where value != "0":
        state.peers[current]?.lastHandshake = Int64(value).map { Timestamp(seconds: $0) }
      case "allowed_ip": if let subnet = try? IPv4Subnet(value) { state.peers[current]?.allowedIPs.insert(subnet) }
      default: break
      }
    }
    return state
  }

  func setIdentity(privateKey: [UInt8], port: UInt16?) throws {
    _ = try request(
      ["set=1", "private_key=\(Hexadecimal.text(privateKey))"] + (port.map { ["listen_port=\($0)"] } ?? []))
  }

  func apply(_ changes: [WireGuardChange]) throws {
    var lines = ["set=1"]
    for change in changes {
      lines.append("public_key=\(Hexadecimal.text(change.publicKey))")
      if change.removes { lines.append("remove=true") }
      if let endpoint = change.endpoint { lines.append("endpoint=\(endpoint)") }
      if let allowed = change.allowedIPs { lines += ["replace_allowed_ips=true"] + allowed.map { "allowed_ip=\($0)" } }
      if let seconds = change.keepaliveSeconds { lines.append("persistent_keepalive_interval=\(seconds)") }
    }
    if !changes.isEmpty { _ = try request(lines) }
  }

  private func request(_ lines: [String]) throws -> [(key: String, value: String)] {
    let socket = try Socket(AF_UNIX, .stream)
    socket.setTimeout(seconds: 5)
    try socket.connect(to: RawAddress(path: "/var/run/wireguard/\(name).sock"))
    try socket.send(Array((lines.joined(separator: "\n") + "\n\n").utf8))
    var reply: [UInt8] = []
    while reply.suffix(2) != [10, 10] {
      let part = try socket.receive(atMost: 1 << 14).bytes
      if part.isEmpty { throw SystemError(ECONNRESET) }
      reply += part
    }
    let pairs = reply.split(separator: 10).map { line in
      let key = line.prefix { $0 != UInt8(ascii: "=") }
      return (
        key: String(decoding: key, as: UTF8.self), value: String(decoding: line.dropFirst(key.count + 1), as: UTF8.self)
      )
    }
    if let status = pairs.last.flatMap({ Int32($0.value) }), status != 0 { throw SystemError(abs(status)) }
    return pairs
  }

  private static func bytes(_ text: String) -> [UInt8] {
    let digits = text.compactMap(\.hexDigitValue)
    return stride(from: 1, to: digits.count, by: 2).map { UInt8(digits[$0 - 1] << 4 | digits[$0]) }
  }
}
