import Logging
import NIOConcurrencyHelpers
import ServiceLifecycle
import TestKit
import Testing

@testable import NodeDaemon

@Suite(.timeLimit(.minutes(1))) struct DaemonPartsTests {
  private struct Failure: Error {}

  private struct Works: Service {
    let body: @Sendable () async throws -> Void
    func run() async throws { try await body() }
  }

  private struct Deaf: Service {
    /// Ignores both a graceful shutdown and a cancellation.
    func run() async throws { await Task { for await _ in AsyncStream<Never>.makeStream().stream {} }.value }
  }

  @Test func aDaemonPartThatDoesNotStopIsAbandonedAndLogged() async throws {
    let left = NIOLockedValueBox<[Logger.Metadata]>([])
    let logger = Logger(label: "test") { _ in
      EventLog { event in
        if event.message == "daemon.parts-left" { left.withLockedValue { $0.append(event.metadata ?? [:]) } }
      }
    }
    await #expect(throws: Failure.self) {
      try await DaemonParts.run([Deaf(), Works { throw Failure() }], patience: .milliseconds(1), logger: logger)
    }
    #expect(left.withLockedValue { $0 } == [["parts": "Deaf", "after": "0.001 seconds"]])
  }

  @Test func aStoppingDaemonWaitsForASlowPart() async throws {
    let hasEnded = NIOLockedValueBox(false)
    let slow = Works {
      try? await gracefulShutdown()
      // The other parts end meanwhile. The sleep is in a task of its own, because this one has been cancelled.
      await Task { try? await Task.sleep(for: .milliseconds(50)) }.value
      hasEnded.withLockedValue { $0 = true }
    }
    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    await #expect(throws: Failure.self) {
      try await DaemonParts.run([slow, Works { throw Failure() }], patience: .seconds(3600), logger: logger)
    }
    #expect(hasEnded.withLockedValue { $0 })
  }
}
