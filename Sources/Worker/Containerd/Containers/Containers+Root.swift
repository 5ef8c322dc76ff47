import CLinux
import ClusterModel
import FoundationEssentials
import Glibc
package import OCI
import SwiftProtobuf

extension Containers {
  /// Calls `body` with a descriptor of the container's root directory, through which its mounts are visible too. The
  /// container must be created or running. `body` must close the descriptor.
  /// - Throws: if the container ends while `body` runs, because its volumes then disappear from that directory.
  package func withRoot(of id: String, _ body: (Int32) async throws -> Void) async throws {
    let root = clinux_open_namespace_root(try await livePID(id))
    do {
      // Check again: if the process ended before the open, its pid may have been reused.
      _ = try await livePID(id)
    } catch {
      if root >= 0 { close(root) }
      throw error
    }
    guard root >= 0 else {
      let reason = String(cString: strerror(-root))
      throw WarrenError(.failedPrecondition, "cannot open the files of container \(id); \(reason); try again")
    }
    try await body(root)
    _ = try await livePID(id)
  }

  /// The user as which the container's first process was started.
  package func user(of id: String) async throws -> RuntimeSpec.User {
    try JSONDecoder().decode(RuntimeSpec.self, from: try await record(id).spec.value).process.user
  }

  private func livePID(_ id: String) async throws -> Int32 {
    // An exiting process loses its namespace before containerd learns of the exit.
    guard let process = try await process(id), process.status != .stopped,
      access("/proc/\(process.pid)/ns/mnt", F_OK) == 0
    else {
      throw WarrenError(.failedPrecondition, "container \(id) has ended; the copy may be incomplete; copy again")
    }
    return Int32(clamping: process.pid)
  }
}
