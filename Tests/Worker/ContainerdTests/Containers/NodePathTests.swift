import Dispatch
import TestKit
import Testing

@testable import Containerd

@Suite struct NodePathTests {
  @Test func aPathCheckTimesOutOnAFileSystemThatHangs() async throws {
    let (clock, server) = (ManualClock(), DispatchSemaphore(value: 0))
    #expect(try await NodePath.exists("/tmp", clock: clock) == true)
    #expect(try await NodePath.exists("/no/such", clock: clock) == false)

    let look = Task {
      try await NodePath.exists("/dead", within: .seconds(10), clock: clock) { _ in
        server.wait()
        return true
      }
    }
    try await eventually("it waits") { clock.sleepers(for: .seconds(10)) == 1 }
    clock.advance(by: .seconds(10))
    #expect(try await look.value == nil)
    server.signal()
  }

  @Test func checkingAPathOnAHungFileSystemBlocksAtMost64Threads() async throws {
    let (clock, server) = (ManualClock(), DispatchSemaphore(value: 0))
    let looks = (0..<64).map { _ in
      Task {
        try await NodePath.exists("/gone", clock: clock) { _ in
          server.wait()
          return true
        }
      }
    }
    try await eventually("all wait") { clock.sleepers == 64 }
    #expect(try await NodePath.exists("/gone", clock: clock) { _ in true } == nil)
    for _ in looks { server.signal() }
    for look in looks { #expect(try await look.value == true) }
  }
}
