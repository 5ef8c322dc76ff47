import ClusterModel
import Foundation
import Sockets
import Synchronization

/// Records which container of this node has which address. Each address has a file whose first line is the container's
/// id. This is the format of CNI's host-local plugin, which assigned the addresses in Warren 0.1.0.
final class AddressReservations: Sendable {
  private let directory: String
  /// The ids that were read from the files, by file name. A file does not change until its address is released.
  private let ids = Mutex<[String: String]>([:])

  init(directory: String) { self.directory = directory }

  /// Every reserved address, with its container's id. The id is empty while the address's file is being written. It
  /// stays empty if a power cut left the file empty or filled with NUL bytes.
  var all: [(address: IPv4Address, id: String)] {
    ids.withLock { ids in
      let known = exchange(&ids, with: [:])
      return directoryNames(in: directory).compactMap { name in
        guard let address = IPv4Address(name), let id = known[name] ?? readID(name) else { return nil }
        if !id.isEmpty { ids[name] = id }
        return (address, id)
      }
    }
  }

  private func readID(_ name: String) -> String? {
    guard let data = FileManager.default.contents(atPath: "\(directory)/\(name)") else { return nil }
    return String(decoding: data.prefix { $0 != 0 && $0 != 0x0d && $0 != 0x0a }, as: UTF8.self)
  }

  /// Reserves an address; returns false when another container has it.
  func reserve(_ address: IPv4Address, for id: String) throws -> Bool {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    let descriptor = open("\(directory)/\(address)", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    if descriptor < 0, errno == EEXIST { return false }
    guard descriptor >= 0 else { throw SystemError() }
    do { try FileHandle(fileDescriptor: descriptor, closeOnDealloc: true).write(contentsOf: Data(id.utf8)) } catch {
      release(address)
      throw error
    }
    return true
  }

  /// Reserves the next free address of the bridge's subnet, in rotation.
  func reserve(in subnet: IPv4Subnet, for id: String) throws -> IPv4Address {
    let (cursor, count) = ("\(directory)/last_reserved_ip.0", subnet.count - 3)
    let last = (try? String(contentsOfFile: cursor, encoding: .utf8)).flatMap { IPv4Address($0) }
    let start = last.flatMap { subnet.contains($0) ? Int($0.rawValue - subnet.network.rawValue) + count - 1 : nil } ?? 0
    for step in 0..<count {
      let address = subnet[2 + (start + step) % count]
      guard try reserve(address, for: id) else { continue }
      try? address.description.write(toFile: cursor, atomically: false, encoding: .utf8)
      return address
    }
    throw WarrenError(.resourceExhausted, "all addresses of \(subnet) are taken; give this node a larger --cni-subnet")
  }

  func release(_ address: IPv4Address) {
    ids.withLock { ids in
      ids["\(address)"] = nil
      unlink("\(directory)/\(address)")
    }
  }
}
