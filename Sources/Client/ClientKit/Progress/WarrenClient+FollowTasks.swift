import CommandKit
import GRPCCore
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  /// Calls `body` for each change to a service's tasks, until `body` returns false or the service is deleted. After a
  /// lost connection it reconnects, and `body` receives all tasks again.
  package func followTasks(
    ofService id: String, while body: @escaping @Sendable (Warren_V1_WatchTasksResponse) -> Bool
  ) async throws {
    while true {
      do {
        let isDone = try await stream { stub in
          try await stub.watchTasks(.with { $0.service = id }) { response in
            for try await change in response.messages where !body(change) { return true }
            return false
          }
        }
        if isDone { return }
      } catch let error where ErrorKind(error) == .notFound {
        return
      } catch let error where ErrorKind(error) == .unavailable {}
      // The daemon may be restarting.
      try await Task.sleep(for: .milliseconds(300))
    }
  }
}
