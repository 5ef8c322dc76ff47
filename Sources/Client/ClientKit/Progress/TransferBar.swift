import ClusterModel
import CommandKit
import Synchronization

/// The progress of a copy, on standard error. Without a terminal it prints one line for each step.
package final class TransferBar: Sendable {
  private let name: String
  private let printer = Mutex(ProgressPrinter.standardError())

  package init(_ name: String) { self.name = name }

  /// - Parameter total: the estimated total in bytes, or 0 if it is unknown.
  package func show(_ step: String, _ done: Int64, of total: Int64) {
    printer.withLock {
      $0.show(
        name: name, done: Int(done), of: Int(max(total, done, 1)), count: step,
        reason: done > 0 ? ByteCount.text(done) : nil)
    }
  }

  package func finish() { printer.withLock { $0.finish() } }
}
