import CLinux
import Glibc

/// A failed system call.
package struct SystemError: Error, Equatable, CustomStringConvertible {
  package let code: Int32

  package init(_ code: Int32 = errno) { self.code = code }

  package var description: String { String(cString: strerror(code)) }
}

/// A blocking socket that closes when its last reference is released. It is used for features that swift-nio lacks
/// (netlink, other network namespaces, passing descriptors), and in the resolver process, which must stay small.
package final class Socket: Sendable {
  package enum Kind {
    case stream, datagram
    case raw(protocol: Int32)
  }

  package let descriptor: Int32

  package init(adopting descriptor: Int32) { self.descriptor = descriptor }

  /// - Parameter namespace: the path of the socket's network namespace; nil for the namespace of this process.
  package init(_ family: Int32, _ kind: Kind, in namespace: String? = nil) throws(SystemError) {
    let (type, number): (__socket_type, Int32) =
      switch kind {
      case .stream: (SOCK_STREAM, 0)
      case .datagram: (SOCK_DGRAM, 0)
      case .raw(let number): (SOCK_RAW, number)
      }
    var made: Int32 = -1
    if let namespace {
      var call: UnsafePointer<CChar>?
      let failure = clinux_socket_in_namespace(namespace, family, Int32(type.rawValue), number, &made, &call)
      if failure != 0 { throw SystemError(failure) }
    } else {
      made = socket(family, Int32(type.rawValue | SOCK_CLOEXEC.rawValue), number)
      if made < 0 { throw SystemError() }
    }
    descriptor = made
  }

  deinit { close(descriptor) }

  package func bind(to address: RawAddress) throws(SystemError) {
    if address.withPointer({ Glibc.bind(descriptor, $0, $1) }) != 0 { throw SystemError() }
  }

  package func connect(to address: RawAddress) throws(SystemError) {
    if address.withPointer({ Glibc.connect(descriptor, $0, $1) }) != 0 { throw SystemError() }
  }

  package var localAddress: RawAddress? {
    var bytes = [UInt8](repeating: 0, count: MemoryLayout<sockaddr_storage>.size)
    var size = socklen_t(bytes.count)
    let status = bytes.withUnsafeMutableBytes {
      getsockname(descriptor, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), &size)
    }
    return status == 0 ? RawAddress(bytes: Array(bytes.prefix(Int(size)))) : nil
  }

  package func listen() throws(SystemError) { if Glibc.listen(descriptor, 128) != 0 { throw SystemError() } }

  package func accept() throws(SystemError) -> Socket {
    let accepted = Glibc.accept(descriptor, nil, nil)
    if accepted < 0 { throw SystemError() }
    return Socket(adopting: accepted)
  }

  package func set(_ option: Int32, level: Int32 = SOL_SOCKET, to value: some BitwiseCopyable) {
    _ = withUnsafeBytes(of: value) { setsockopt(descriptor, level, option, $0.baseAddress, socklen_t($0.count)) }
  }

  /// Sets the time limit of each connect, send and receive. Zero means no limit.
  package func setTimeout(seconds: Int) {
    for option in [SO_RCVTIMEO, SO_SNDTIMEO] { set(option, to: timeval(tv_sec: seconds, tv_usec: 0)) }
  }

  /// The shortest round trip that the kernel has measured on this TCP connection.
  package var shortestRoundTrip: Duration? {
    // `tcpi_min_rtt`, in microseconds, is this word of Linux's `tcp_info`. The C library's header ends before it.
    let word = 37
    var info = [UInt32](repeating: .max, count: word + 1)
    var size = socklen_t(info.count * MemoryLayout<UInt32>.size)
    guard getsockopt(descriptor, Int32(IPPROTO_TCP), TCP_INFO, &info, &size) == 0, info[word] != .max else {
      return nil
    }
    return .microseconds(info[word])
  }

  package func setNonblocking() { _ = fcntl(descriptor, F_SETFL, O_NONBLOCK) }

  /// Shuts the socket down, which wakes any thread that is blocked receiving from it.
  package func shutDown() { shutdown(descriptor, Int32(SHUT_RDWR)) }

  /// Whether there is something to read within this time.
  package func isReadable(withinMilliseconds limit: Int32) -> Bool {
    var source = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    return poll(&source, 1, limit) > 0
  }

  package func send(_ bytes: [UInt8]) throws(SystemError) {
    var done = 0
    while done < bytes.count {
      let count = bytes[done...].withUnsafeBytes {
        Glibc.send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
      }
      if count < 0, errno != EINTR { throw SystemError() }
      done += max(count, 0)
    }
  }

  /// Sends one datagram without blocking. The datagram is dropped if it cannot be sent.
  package func send(_ bytes: [UInt8], to address: RawAddress) {
    _ = address.withPointer { sendto(descriptor, bytes, bytes.count, Int32(MSG_DONTWAIT), $0, $1) }
  }

  /// Receives one datagram, or the available bytes of a stream. Returns no bytes at the end of a stream.
  package func receive(atMost limit: Int) throws(SystemError) -> (bytes: [UInt8], from: RawAddress) {
    var (from, size) = (sockaddr_storage(), socklen_t(MemoryLayout<sockaddr_storage>.size))
    var failure: Int32 = 0
    let bytes = [UInt8](unsafeUninitializedCapacity: limit) { buffer, filled in
      repeat {
        let count = withUnsafeMutablePointer(to: &from) { pointer in
          pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
            recvfrom(descriptor, buffer.baseAddress, limit, 0, $0, &size)
          }
        }
        (filled, failure) = (max(count, 0), count < 0 ? errno : 0)
      } while failure == EINTR
    }
    if failure != 0 { throw SystemError(failure) }
    return (bytes, RawAddress(bytes: withUnsafeBytes(of: from) { Array($0.prefix(Int(size))) }))
  }

  /// - Throws: `ECONNRESET` if the stream ends before `count` bytes arrive.
  package func receive(exactly count: Int) throws(SystemError) -> [UInt8] {
    var bytes: [UInt8] = []
    while bytes.count < count {
      let part = try receive(atMost: min(count - bytes.count, 1 << 16)).bytes
      if part.isEmpty { throw SystemError(ECONNRESET) }
      bytes += part
    }
    return bytes
  }
}
