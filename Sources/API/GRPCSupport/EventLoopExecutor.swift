package import NIOCore

/// Runs tasks on an event loop, so that a task resumes on the thread where its answer arrives, without a thread hop.
package final class EventLoopExecutor: TaskExecutor {
  /// The loop on which the tasks run. They must not block it.
  package let loop: any EventLoop

  package init(_ loop: any EventLoop) { self.loop = loop }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }
}
