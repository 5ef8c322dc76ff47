package import ClusterModel
import Glibc
import NIOCore

/// A listening TCP socket. This type avoids getaddrinfo(3), which refuses the wildcard address of IPv4 or IPv6 on a
/// host that has no address of that family.
package struct TCPListener: Sendable {
  /// The listener's purpose and the option that sets its address, for error messages.
  package struct Purpose: Sendable {
    let words: String
    let option: String

    package static let api = Purpose(words: "serve the API", option: "--api-addr")
    package static let managers = Purpose(words: "listen to other managers", option: "--bind-addr")
    package static let metrics = Purpose(words: "serve metrics and health", option: "--metrics-addr")
    package static let dashboard = Purpose(words: "serve the dashboard", option: "--port")
    package static let forward = Purpose(words: "forward the port", option: "LOCAL:PORT")
    package static let managersDashboard = Purpose(words: "serve the dashboard", option: "--listen")
  }

  package let descriptor: CInt
  /// The bound port, which the kernel chooses if 0 was requested.
  package let port: Int
  /// The requested address, as `HOST:PORT`.
  package let name: String

  /// - Parameter host: an address of this machine; empty for all its IPv4 and IPv6 addresses.
  /// - Throws: `failedPrecondition` if another program listens there or the machine has no such address.
  package init(host: String, port: Int, for purpose: Purpose = .api) throws(WarrenError) {
    name = "\(host.contains(":") ? "[\(host)]" : host.isEmpty ? "*" : host):\(port)"
    // For an empty host, try IPv6 first, and fall back to IPv4 on a machine without IPv6.
    let families = host.isEmpty ? [AF_INET6, AF_INET] : host.contains(":") ? [AF_INET6] : [AF_INET]
    var failure = WarrenError(.internalError, "cannot listen on \(name)")
    for family in families {
      do throws(WarrenError) {
        (descriptor, self.port) = try Self.listen(family, host: host, port: port, name: name, purpose)
        return
      } catch { failure = error }
      if errno != EAFNOSUPPORT, errno != EADDRNOTAVAIL { break }
    }
    throw failure
  }

  /// Checks that all these addresses can be listened on at the same time, and throws the first failure.
  package static func check(_ wanted: [(HostPort, Purpose)]) throws(WarrenError) {
    var held: [CInt] = []
    defer { for descriptor in held { close(descriptor) } }
    for (address, purpose) in wanted {
      held.append(try TCPListener(host: address.host, port: address.port, for: purpose).descriptor)
    }
  }

  private static func listen(
    _ family: CInt, host: String, port: Int, name: String, _ purpose: Purpose
  ) throws(WarrenError) -> (CInt, Int) {
    let socket = socket(
      family, CInt(SOCK_STREAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue) | CInt(SOCK_NONBLOCK.rawValue), 0)
    guard socket >= 0 else { throw failure(name, purpose) }
    var on: CInt = 1
    setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<CInt>.size))
    if family == AF_INET6 {
      var only: CInt = host.isEmpty ? 0 : 1
      setsockopt(socket, CInt(IPPROTO_IPV6), IPV6_V6ONLY, &only, socklen_t(MemoryLayout<CInt>.size))
    }
    let ip = !host.isEmpty ? host : family == AF_INET6 ? "::" : "0.0.0.0"
    // Refuse an address with a scope, such as `%eth0`, because NIO would pass it to getaddrinfo(3).
    guard !ip.contains("%"), let address = try? SocketAddress(ipAddress: ip, port: port & 0xffff) else {
      close(socket)
      throw WarrenError(
        .invalidArgument, "\(name) cannot be listened on; \(host.quoted) is not an IP address; give one of this machine"
      )
    }
    let bound = address.withSockAddr { bind(socket, $0, socklen_t($1)) }
    guard bound == 0, Glibc.listen(socket, 512) == 0 else {
      let failure = failure(name, purpose)
      close(socket)
      throw failure
    }
    return (socket, Self.port(of: socket) ?? port)
  }

  private static func port(of socket: CInt) -> Int? {
    var storage = sockaddr_storage()
    var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
    let known = withUnsafeMutablePointer(to: &storage) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(socket, $0, &length) }
    }
    guard known == 0 else { return nil }
    // The port has the same offset in `sockaddr_in` and `sockaddr_in6`.
    return withUnsafeBytes(of: &storage) { Int(UInt16(bigEndian: $0.load(fromByteOffset: 2, as: UInt16.self))) }
  }

  private static func failure(_ name: String, _ purpose: Purpose) -> WarrenError {
    let code = errno
    defer { errno = code }
    let advice =
      switch code {
      case EADDRINUSE: "another program listens there; stop it, or choose another port with \(purpose.option)"
      case EADDRNOTAVAIL: "this machine has no such address; choose one it has with \(purpose.option)"
      case EACCES: "this user may not; run as root, or choose a port above 1023 with \(purpose.option)"
      default: "choose another address with \(purpose.option)"
      }
    return WarrenError(
      .failedPrecondition, "cannot \(purpose.words) on \(name); \(String(cString: strerror(code))); \(advice)")
  }
}
