import CLinux
import ClusterModel
import Foundation
import Glibc

/// A named network namespace, as `ip netns` creates and lists them: a file with the namespace mounted on it.
enum NetworkNamespace {
  static let folder = "/run/netns"

  /// Creates a namespace with its loopback up. This uses a separate thread, because the system calls can block while
  /// the kernel is busy with other network changes.
  /// - Throws: `WarrenError(.internalError)` with the system's message.
  static func make(_ name: String) async throws {
    try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
      Thread.detachNewThread {
        var call: UnsafePointer<CChar>?
        let failure = clinux_make_network_namespace(folder, name, &call)
        if failure == 0 { return continuation.resume() }
        continuation.resume(throwing: error("make", name, failure, in: call.map { String(cString: $0) }))
      }
    }
  }

  /// Whether a namespace is mounted at `path`. A crash between making the file and mounting leaves a plain file.
  static func isMounted(at path: String) -> Bool {
    func device(_ path: String) -> Int? {
      (try? FileManager.default.attributesOfItem(atPath: path))?[.systemNumber] as? Int
    }
    return device(path).map { $0 != device(folder) } ?? false
  }

  /// Removes a namespace's name. The kernel deletes the namespace when its last process ends.
  static func remove(_ name: String) throws {
    let failure = clinux_remove_network_namespace("\(folder)/\(name)")
    guard failure == 0 else { throw error("remove", name, failure, in: nil) }
  }

  private static func error(_ verb: String, _ name: String, _ number: Int32, in call: String?) -> WarrenError {
    let place = call.map { " (\($0))" } ?? ""
    return WarrenError(
      .internalError, "Could not \(verb) the network namespace \(name): \(String(cString: strerror(number)))\(place)")
  }
}
