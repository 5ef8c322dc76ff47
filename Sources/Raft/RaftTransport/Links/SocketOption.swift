import NIOCore

/// The socket options of every connection: Nagle's algorithm is off, and keepalives detect a peer that has stopped
/// answering.
struct SocketOption {
  let option: ChannelOptions.Types.SocketOption
  let value: Int

  static func all(silence: Duration) -> [SocketOption] {
    [
      SocketOption(option: .init(level: .tcp, name: .tcp_nodelay), value: 1),
      SocketOption(option: .init(level: .socket, name: .so_keepalive), value: 1),
      // Options 4 and 5 are TCP_KEEPIDLE and TCP_KEEPINTVL, in seconds. Option 18 is TCP_USER_TIMEOUT, in milliseconds,
      // which also limits the number of keepalive probes. See tcp(7).
      SocketOption(option: .init(level: .tcp, name: .init(rawValue: 4)), value: 1),
      SocketOption(option: .init(level: .tcp, name: .init(rawValue: 5)), value: 1),
      SocketOption(option: .init(level: .tcp, name: .init(rawValue: 18)), value: Int(silence / .milliseconds(1))),
    ]
  }
}
