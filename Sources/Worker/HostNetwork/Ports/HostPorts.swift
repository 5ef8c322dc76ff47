package import ClusterModel
import Foundation
import Glibc
import Sockets

/// Checks whether a task can publish its ports. It cannot if this machine lacks the host address, or if another program
/// listens on one of the ports, because Warren's rules would silently take that program's connections.
package enum HostPorts {
  /// - Throws: `WarrenError(.failedPrecondition)` naming the port and, where it can be found, the program that listens
  ///   on it.
  package static func check(_ ports: [PublishedPort]) throws {
    let ports = ports.filter { !isFree($0) }
    guard !ports.isEmpty else { return }
    for port in ports { try checkAddress(port) }
    let sockets = listening()
    for port in ports {
      guard let holder = sockets.first(where: { $0.blocks(port) }) else { continue }
      let name = port.transport == .tcp ? "tcp" : "udp"
      throw WarrenError(
        .failedPrecondition,
        "Port \(port.hostPort)/\(name) of this node is in use by \(owner(of: holder.inode) ?? "another program"); stop it or publish another port"
      )
    }
  }

  private static func checkAddress(_ port: PublishedPort) throws {
    // Check an IPv6 address only if Warren's IPv6 relay will listen on it. A host-network task binds its own ports, and
    // so gets the error directly.
    let isChecked = port.hostIP.contains(":") ? port.isIPv6Only && port.servesIPv6 : !port.hostIP.isEmpty
    guard isChecked, !HostAddress.canListen(on: port.hostIP) else { return }
    throw WarrenError(
      .failedPrecondition,
      "Port \(port.hostPort) cannot be published on \(port.hostIP): this node does not have that address, it has "
        + "\(HostAddress.all().joined(separator: ", ")); publish it on one of those, or on all by leaving the address out"
    )
  }

  /// The program whose listening socket conflicts with `port`, such as `nginx (pid 812)`; nil if there is none.
  package static func holder(of port: PublishedPort) -> String? {
    listening().first { $0.blocks(port) }.map { owner(of: $0.inode) ?? "another program" }
  }

  /// Tests whether a TCP port is free by binding it briefly, which is faster than listing the kernel's sockets. A
  /// result of false does not prove that the port is in use. UDP is not tried, because a bound UDP socket would look
  /// like a listener to a concurrent check.
  private static func isFree(_ port: PublishedPort) -> Bool {
    guard port.transport == .tcp, port.hostIP.isEmpty || !port.servesIPv6 else { return false }
    let wildcard = port.servesIPv6 ? "::" : "0.0.0.0"
    let endpoint = HostPort(host: port.hostIP.isEmpty ? wildcard : port.hostIP, port: Int(port.hostPort))
    guard let address = RawAddress(endpoint), let socket = try? Socket(address.family, .stream) else { return false }
    // One socket tests both IP versions, whatever the machine's default is.
    if address.family == AF_INET6 { socket.set(IPV6_V6ONLY, level: Int32(IPPROTO_IPV6), to: Int32(0)) }
    // With SO_REUSEADDR, closed connections and outgoing connections from this port do not make the bind fail.
    socket.set(SO_REUSEADDR, to: Int32(1))
    return (try? socket.bind(to: address)) != nil
  }

  /// Whether this process has reserved the TCP port for a task, and nothing else listens on it.
  package static func isOnlyReserved(_ port: Int) -> Bool {
    let sockets = allSockets().filter { $0.transport == .tcp && $0.port == port }
    guard !sockets.isEmpty, sockets.allSatisfy(\.isReservation) else { return false }
    let files = FileManager.default
    let descriptors = directoryNames(in: "/proc/self/fd")
    let own = descriptors.compactMap { try? files.destinationOfSymbolicLink(atPath: "/proc/self/fd/\($0)") }
    return sockets.allSatisfy { own.contains("socket:[\($0.inode)]") }
  }

  /// The listening sockets, except the placeholder sockets of `PortReservations`, which do not conflict with tasks.
  static func listening() -> [ListeningSocket] { allSockets().filter { !$0.isReservation } }

  private static func allSockets() -> [ListeningSocket] {
    let tables: [(String, PublishedPort.TransportProtocol)] = [
      ("tcp", .tcp), ("tcp6", .tcp), ("udp", .udp), ("udp6", .udp),
    ]
    return tables.flatMap { name, transport in
      ListeningSocket.parse(KernelFile.socketTable("/proc/net/\(name)"), transport: transport)
        // Skip the IPv6 relay's sockets. They are the IPv6 sockets that are owned by `PortReservations.owner`.
        .filter { !(name.hasSuffix("6") && $0.isReservation) }
    }
  }

  /// Describes the first process that has the socket open, such as `nginx (pid 812)`.
  private static func owner(of inode: UInt64) -> String? {
    let files = FileManager.default
    for pid in directoryNames(in: "/proc") where pid.allSatisfy(\.isNumber) {
      for descriptor in directoryNames(in: "/proc/\(pid)/fd") {
        guard (try? files.destinationOfSymbolicLink(atPath: "/proc/\(pid)/fd/\(descriptor)")) == "socket:[\(inode)]"
        else { continue }
        let name = (try? String(contentsOfFile: "/proc/\(pid)/comm", encoding: .utf8))?.trimmed ?? "a program"
        return "\(name) (pid \(pid))"
      }
    }
    return nil
  }
}
