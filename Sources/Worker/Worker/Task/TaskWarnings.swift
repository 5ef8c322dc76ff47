package import ClusterModel
import NIOConcurrencyHelpers

/// Delivers a warning, or the loss of a lease, from any part of the worker to the task's supervisor.
package final class TaskWarnings: Sendable {
  private let receivers = NIOLockedValueBox<[TaskID: @Sendable (TaskMachine.Event) -> Void]>([:])

  package init() {}

  /// Adds a warning to a task's status. Does nothing if the task is not on this node.
  package func add(_ text: String, to task: TaskID) { send(.warning(text), to: task) }

  func send(_ event: TaskMachine.Event, to task: TaskID) { receivers.withLockedValue { $0[task] }?(event) }

  func setReceiver(of task: TaskID, _ receiver: (@Sendable (TaskMachine.Event) -> Void)?) {
    receivers.withLockedValue { $0[task] = receiver }
  }
}
