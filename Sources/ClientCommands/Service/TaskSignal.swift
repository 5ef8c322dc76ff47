import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

enum TaskSignal {
  /// Signals the first process of each running task. A task that cannot be reached does not keep it from the others.
  static func send(_ signal: String, to services: [String], client: WarrenClient, options: GlobalOptions) async throws {
    try await client.require(.commands, options.callOptions)
    let tasks = try await TaskChoice.running(of: services, client: client, options: options)
    if tasks.isEmpty { return Terminal.note("No task is running; no signal was sent") }
    var failure: WarrenError?
    for task in tasks {
      let request = Warren_V1_SignalTaskRequest.with {
        $0.task = task.id
        $0.signal = signal
      }
      do {
        // Not retried: a second signal may mean something else.
        _ = try await client.stream { try await $0.signalTask(request, options: options.callOptions) }
        Terminal.note("✓ Signal \(signal) sent: \(task.displayName)")
      } catch let error as WarrenError { failure = failure ?? error }
    }
    if let failure { throw failure }
  }
}
