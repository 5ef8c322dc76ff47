import CLinux
import Foundation
import Synchronization

/// The CPU and disk priority of blocking work.
package enum ThreadPriority: Sendable {
  case normal
  /// The low priority at which rsync and restic run. The work still makes progress on a busy node.
  case background
  /// The lowest priority, only for work that nothing waits for.
  case idle

  /// Whether the task copies data that has no ready standby. Its background work then runs at normal priority.
  @TaskLocal package static var isUrgent = false

  /// The priority that holds for the current task.
  var effective: ThreadPriority { self == .background && Self.isUrgent ? .normal : self }

  /// Blocks until the work has ended.
  ///
  /// Low-priority work runs on a dedicated thread that never resumes a task. Resuming one may start a new thread in
  /// Swift's pool, which would inherit the low priority.
  func run<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) throws -> Value {
    if self == .normal { return try work() }
    let outcome = Mutex<Result<Value, any Error>>(.failure(CancellationError()))
    let ended = DispatchSemaphore(value: 0)
    Thread.detachNewThread {
      if self == .idle { clinux_make_thread_idle() } else { clinux_make_thread_background() }
      let result = Result(catching: work)
      outcome.withLock { $0 = result }
      ended.signal()
    }
    ended.wait()
    return try outcome.withLock { $0 }.get()
  }
}
