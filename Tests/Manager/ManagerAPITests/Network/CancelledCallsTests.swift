import ClusterTLS
import Testing
import WarrenAPI

@testable import ManagerTestKit

@Suite(.timeLimit(.minutes(10))) struct CancelledCallsTests {
  @Test func aCallCancelledWhileConnectingAlwaysReturns() async throws {
    try await NetworkFixture.run { fixture in
      let credentials = CurrentCredentials(try await fixture.member(.worker, "w1"))
      let calls = CertificateCalls(credentials, patience: NetworkFixture.patience, now: { fixture.clock.now }) {
        [fixture.address]
      }
      try await withThrowingDiscardingTaskGroup { group in
        for caller in 0..<8 {
          group.addTask {
            for step in 0..<20 {
              let call = Task { await calls.authority() }
              // Each call is cancelled after a different delay.
              try await Task.sleep(for: .microseconds((step * 8 + caller) * 200))
              call.cancel()
              _ = await call.value
            }
          }
        }
      }
    }
  }
}
