import Logging

/// Asks whether a containerd answers on a socket.
package enum ContainerdProbe {
  /// - Parameter limit: how long a socket that is there but silent is given.
  package static func answers(_ socketPath: String, within limit: Duration) async -> Bool {
    (try? await version(socketPath, within: limit)) != nil
  }

  /// containerd's version.
  package static func version(_ socketPath: String, within limit: Duration) async throws -> String {
    let logger = Logger(label: "probe") { _ in SwiftLogNoOpLogHandler() }
    let client = try ContainerdClient(socketPath: socketPath, logger: logger)
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { await client.run() }
      defer { group.cancelAll() }
      return try await client.version(timeout: limit)
    }
  }
}
