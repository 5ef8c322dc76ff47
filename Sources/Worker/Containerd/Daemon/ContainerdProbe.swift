import Logging

package enum ContainerdProbe {
  package static func answers(_ socketPath: String, within limit: Duration) async -> Bool {
    (try? await version(socketPath, within: limit)) != nil
  }

  package static func version(_ socketPath: String, within limit: Duration) async throws -> String {
    try await withClient(socketPath) { try await $0.version(timeout: limit) }
  }

  /// Returns the data that Warren has stored with each of its containers (`ContainerRecipe.memo`).
  package static func memos(_ socketPath: String) async throws -> [[UInt8]] {
    try await withClient(socketPath) { client in
      try await client.containerRecords().compactMap { $0.extensions[Containers.memoKey] }.map { Array($0.value) }
    }
  }

  private static func withClient<Value>(
    _ socketPath: String, _ body: (ContainerdClient) async throws -> Value
  ) async throws -> Value {
    let logger = Logger(label: "probe") { _ in SwiftLogNoOpLogHandler() }
    let client = try ContainerdClient(socketPath: socketPath, logger: logger)
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { await client.run() }
      defer { group.cancelAll() }
      return try await body(client)
    }
  }
}
