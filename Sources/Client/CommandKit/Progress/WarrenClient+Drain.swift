import Synchronization
package import WarrenAPI

extension WarrenClient {
  /// Waits until the node has no tasks left, with a progress bar.
  package func showDrain(of node: String, timeout: Duration) async throws {
    let printer = Mutex(ProgressPrinter.standardError())
    defer { printer.withLock { $0.finish() } }
    try await DrainWait(client: self, node: node) { progress in
      let done = progress.most - progress.left
      printer.withLock {
        $0.show(name: node, done: done, of: progress.most, count: progress.summary, reason: progress.reasons.first)
      }
    }.run(timeout: timeout)
  }
}
