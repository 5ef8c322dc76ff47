import Dispatch

/// Runs asynchronous code that makes blocking system calls, without holding up a thread of Swift's pool.
package final class BlockingExecutor: TaskExecutor {
  private let queue = DispatchQueue(label: "blocking")

  package static func run<Value: Sendable>(_ work: @Sendable () async throws -> Value) async throws -> Value {
    try await withTaskExecutorPreference(BlockingExecutor()) { try await work() }
  }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }
}
