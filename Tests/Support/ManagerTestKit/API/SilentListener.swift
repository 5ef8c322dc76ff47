import ClusterModel
import Glibc
import TestKit

/// A loopback port that accepts connections and never answers.
struct SilentListener {
  let address: String
  private let descriptor: Int32

  init(backlog: Int32 = 16) throws {
    let port = TemporaryPorts.next()
    address = "127.0.0.1:\(port)"
    descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    var name = sockaddr_in()
    name.sin_family = sa_family_t(AF_INET)
    name.sin_port = UInt16(port).bigEndian
    name.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
    let bound = withUnsafePointer(to: &name) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
    guard bound == 0, listen(descriptor, backlog) == 0 else {
      throw WarrenError(.internalError, "cannot listen on \(address)")
    }
  }

  func close() { _ = Glibc.close(descriptor) }
}
