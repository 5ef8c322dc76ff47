import Glibc
import Synchronization
import SystemPackage

/// Loopback ports for the servers of a test.
package enum TemporaryPorts {
  /// The range lies below the ports that the kernel gives to outgoing connections.
  private static let range = 10_000..<32_000
  /// Ports are handed out in turn, because a test may leave its port closed for a while and then listen on it.
  private static let cursor = Mutex(Int.random(in: range))

  /// An unused port, which no other test of this process has been given.
  package static func next() -> Int {
    for _ in range {
      let port = cursor.withLock { cursor in
        cursor = range.contains(cursor + 1) ? cursor + 1 : range.lowerBound
        return cursor
      }
      if isFree(port) { return port }
    }
    // Property initialisers call this, and cannot throw. Without any port no test of a server could run.
    fatalError("no loopback port in \(range) can be bound: \(Errno(rawValue: errno))")
  }

  package static func free(_ count: Int) -> [Int] { (0..<count).map { _ in next() } }

  private static func isFree(_ port: Int) -> Bool {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { return false }
    defer { close(descriptor) }
    // A child process that another test forks now holds this socket until its exec. With this option it blocks no
    // server.
    var on: CInt = 1
    setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<CInt>.size))
    var address = sockaddr_in(loopback: UInt16(port))
    return withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
      }
    }
  }
}

extension sockaddr_in {
  init(loopback port: UInt16) {
    self.init()
    sin_family = sa_family_t(AF_INET)
    sin_port = port.bigEndian
    sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
  }
}
