package import ClusterModel
import NIOConcurrencyHelpers

/// Delivers a warning from any part of the worker to the status of its task.
package final class TaskWarnings: Sendable {
  private let receivers = NIOLockedValueBox<[TaskID: @Sendable (String) -> Void]>([:])

  package init() {}

  /// Does nothing for a task that is not on this node.
  package func add(_ text: String, to task: TaskID) { receivers.withLockedValue { $0[task] }?(text) }

  func setReceiver(of task: TaskID, _ receiver: (@Sendable (String) -> Void)?) {
    receivers.withLockedValue { $0[task] = receiver }
  }
}
