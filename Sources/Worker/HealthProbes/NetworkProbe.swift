package import ClusterModel
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix

/// Checks the health of a server inside a network namespace.
package struct NetworkProbe: Sendable {
  package init() {}

  /// Runs one probe, and closes its connection before returning.
  ///
  /// - Parameters:
  ///   - namespace: the file of the network namespace, such as /run/netns/NAME; nil for the caller's own.
  ///   - addresses: the server's IPv4 or IPv6 literals. The next is tried when one refuses or cannot be reached.
  ///   - timeout: the limit for all attempts together.
  /// - Returns: the outcome. Any error becomes a failed outcome, with the error as its output.
  /// - Throws: `CancellationError`.
  package func run(
    _ question: Question, in namespace: String?, at addresses: [String], timeout: Duration
  ) async throws -> ProbeOutcome {
    let progress = NIOLockedValueBox("no answer")
    do {
      return try await withDeadline(timeout) { try await ask(question, in: namespace, at: addresses, progress) }
    } catch is DeadlineExceeded {
      return .failure("\(progress.withLockedValue { $0 }) within \(Self.text(timeout))")
    }
  }

  /// - Parameter progress: describes how far the probe has come, for the message after a timeout.
  private func ask(
    _ question: Question, in namespace: String?, at addresses: [String], _ progress: NIOLockedValueBox<String>
  ) async throws -> ProbeOutcome {
    var failures: [String] = []
    for address in addresses {
      do {
        let server = try ServerAddress(address, port: question.port)
        progress.withLockedValue { $0 = "no connection to \(server)" }
        let socket = try await Dial.connect(to: server, in: namespace)
        return try await Exchange(question: question, server: server, progress: progress)
          .run(over: socket, on: MultiThreadedEventLoopGroup.singleton.any())
      } catch let failure as DialFailure where failure.nextAddressMayAnswer {
        failures.append("\(failure)")
      } catch is CancellationError {
        throw CancellationError()
      } catch {
        return .failure("\(error)")
      }
    }
    return .failure(failures.isEmpty ? "no address to connect to" : failures.joined(separator: "; "))
  }

  private static func text(_ time: Duration) -> String {
    let milliseconds = time.nanoseconds / 1_000_000
    return milliseconds % 1000 == 0 ? "\(milliseconds / 1000)s" : "\(milliseconds)ms"
  }
}
