import Foundation

extension Containers {
  /// The TCP ports that the container's own processes listen on, except ephemeral ones and those on a loopback address.
  /// Blocks while reading /proc.
  package func listeningPorts(of id: String) -> Set<UInt16> {
    let pids = ContainerCgroups(namespace: client.namespace).members(of: id)
    guard let first = pids.min() else { return [] }
    // /proc/PID/net lists every socket in the network namespace, so keep only those that the container has open.
    let files = Set(pids.flatMap(Self.descriptors).compactMap(Self.target))
    let rows = ["tcp", "tcp6"].flatMap { kernelText("/proc/\(first)/net/\($0)").split(separator: "\n") }
    let listeners = rows.compactMap(TCPListener.init(row:))
    return Set(listeners.filter { $0.isFixedAndReachable && files.contains("socket:[\($0.inode)]") }.map(\.port))
  }

  /// Returns the size of the deleted files that the container still has open, by device. Blocks while reading /proc.
  /// - Parameter rootDevice: the device that stores the container's writable layer. Files in that layer report the
  ///   overlay's device number, but are counted under `rootDevice`.
  package func deletedOpenBytes(of id: String, rootDevice: UInt64) -> [UInt64: Int64] {
    let pids = ContainerCgroups(namespace: client.namespace).members(of: id)
    var root = stat()
    guard let first = pids.min(), stat("/proc/\(first)/root", &root) == 0 else { return [:] }
    var sizes: [[UInt64]: Int64] = [:]
    for link in pids.flatMap(Self.descriptors) {
      var file = stat()
      guard Self.target(of: link)?.hasSuffix(" (deleted)") == true, stat(link, &file) == 0 else { continue }
      let device = file.st_dev == root.st_dev ? rootDevice : UInt64(file.st_dev)
      sizes[[device, UInt64(file.st_ino)]] = Int64(file.st_blocks) * 512
    }
    return Dictionary(sizes.map { ($0.key[0], $0.value) }, uniquingKeysWith: +)
  }

  private static func descriptors(of pid: Int32) -> [String] {
    ((try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(pid)/fd")) ?? []).map { "/proc/\(pid)/fd/\($0)" }
  }

  private static func target(of link: String) -> String? {
    try? FileManager.default.destinationOfSymbolicLink(atPath: link)
  }
}

/// A row of /proc/net/tcp or tcp6 in the state LISTEN. https://docs.kernel.org/networking/proc_net_tcp.html
struct TCPListener {
  /// The default of `net.ipv4.ip_local_port_range`.
  private static let firstEphemeralPort = 32768

  /// The local address in hexadecimal, as 32-bit words in little-endian order.
  let address: Substring
  let port: UInt16
  let inode: Substring

  init?(row: Substring) {
    let fields = row.split(separator: " ")
    guard fields.count > 9, fields[3] == "0A", let port = UInt16(fields[1].suffix(4), radix: 16) else { return nil }
    address = fields[1].dropLast(5)
    inode = fields[9]
    self.port = port
  }

  var isFixedAndReachable: Bool {
    let isIPv4 = address.count == 8 || address.hasPrefix("0000000000000000FFFF0000")
    let isLoopback = isIPv4 ? address.hasSuffix("7F") : address == "00000000000000000000000001000000"
    return !isLoopback && port < Self.firstEphemeralPort
  }
}
