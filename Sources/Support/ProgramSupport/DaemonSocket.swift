import ClusterModel
import FoundationEssentials
import Glibc

/// Finds the sockets of the daemons on this host. Each daemon registers a symbolic link to its socket, and the link's
/// name is the daemon's API address.
package enum DaemonSocket {
  package static let defaultPath = "/run/warren/warren.sock"
  package static let registry = "/run/warren/by-address"

  /// Sockets of the daemons with these API addresses (`host:port`, separated by commas).
  package static func find(_ addresses: String, registry: String = registry) throws -> [String] {
    let known = registered(in: registry)
    let wanted = try addresses.fields(separator: ",").map {
      try HostPort(parsing: String($0), option: "--manager").description
    }
    let found = wanted.flatMap { address in known.filter { matches($0.address, address) }.map(\.socket) }
    guard found.isEmpty else { return found }
    let choices =
      known.isEmpty ? "no daemon runs here" : "daemons here: \(known.map(\.address).joined(separator: ", "))"
    throw WarrenError(
      .unavailable,
      "no daemon on this host has the API address \(addresses); \(choices); start one, or name its socket with --socket"
    )
  }

  static func registered(in registry: String) -> [(address: String, socket: String)] {
    names(in: registry).compactMap { name in
      guard let socket = target(of: "\(registry)/\(name)"), access(socket, F_OK) == 0 else { return nil }
      return (name, socket)
    }
  }

  private static func names(in directory: String) -> [String] {
    ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).sorted()
  }

  package static func target(of link: String) -> String? {
    try? FileManager.default.destinationOfSymbolicLink(atPath: link)
  }

  /// Creates a link to `socket` that is named after the API address. Replaces a link that a dead daemon left behind.
  package static func register(_ socket: String, address: String, registry: String = registry) {
    for directory in [String(registry[..<(registry.lastIndex(of: "/") ?? registry.startIndex)]), registry] {
      mkdir(directory, 0o755)
    }
    removeDangling(in: registry)
    let temporary = "\(registry)/.\(address).\(getpid())"
    unlink(temporary)
    if symlink(socket, temporary) == 0 { rename(temporary, "\(registry)/\(address)") }
  }

  /// Removes the links of daemons that were killed.
  private static func removeDangling(in registry: String) {
    for name in names(in: registry) where target(of: "\(registry)/\(name)").map({ access($0, F_OK) != 0 }) ?? false {
      unlink("\(registry)/\(name)")
    }
  }

  package static func unregister(address: String, registry: String = registry) { unlink("\(registry)/\(address)") }

  /// Whether two addresses match. The ports must be equal. Different hosts still match if either is a wildcard, or if
  /// `wanted` is a loopback address.
  static func matches(_ registered: String, _ wanted: String) -> Bool {
    if registered == wanted { return true }
    guard let one = split(registered), let other = split(wanted), one.port == other.port else { return false }
    let wildcard: Set<String> = ["0.0.0.0", "::", ""]
    let loopback: Set<String> = ["127.0.0.1", "::1", "localhost"]
    return wildcard.contains(one.host) || wildcard.contains(other.host) || loopback.contains(other.host)
  }

  private static func split(_ address: String) -> (host: String, port: Substring)? {
    guard let colon = address.lastIndex(of: ":") else { return nil }
    return (address[..<colon].filter { $0 != "[" && $0 != "]" }, address[address.index(after: colon)...])
  }

  /// Returns whether a process is listening on the socket.
  package static func isServed(_ path: String) -> Bool {
    guard let descriptor = connection(to: path, flags: Int32(SOCK_NONBLOCK.rawValue)) else {
      // EAGAIN means that a process listens, but its backlog is full.
      return errno == EAGAIN
    }
    close(descriptor)
    return true
  }

  /// Connects to a unix socket. Returns nil, with `errno` set, on failure.
  package static func connection(to path: String, flags: Int32 = 0) -> Int32? {
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    guard path.utf8.count < MemoryLayout.size(ofValue: address.sun_path) else {
      errno = ENAMETOOLONG
      return nil
    }
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
    let descriptor = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue) | flags, 0)
    let size = socklen_t(MemoryLayout<sockaddr_un>.size)
    let status = withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { connect(descriptor, $0, size) }
    }
    if status == 0 { return descriptor }
    let failure = errno
    close(descriptor)
    errno = failure
    return nil
  }
}
