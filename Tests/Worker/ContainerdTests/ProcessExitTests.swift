import Glibc
import Testing

@testable import Containerd

@Suite struct ProcessExitTests {
  @Test func anExitEndsAllItsWaitsAndNoOther() async throws {
    let other = Task { try await ProcessExit.wait(for: getpid()) }
    let child = try DaemonProcess(launching: ["/bin/sleep", "0.2"], output: "/dev/null", environment: [])
    // The child is reaped only afterwards, so a wait that begins late finds it too.
    try await withThrowingTaskGroup(of: Bool.self) { group in
      for _ in 1...100 { group.addTask { try await ProcessExit.wait(for: child.pid) } }
      for try await hasExited in group { #expect(hasExited) }
    }
    #expect(!child.isRunning)
    other.cancel()
    await #expect(throws: CancellationError.self) { try await other.value }
  }

  @Test func aProcessThatIsGoneIsNotWaitedFor() async throws {
    #expect(try await !ProcessExit.wait(for: .max))
  }
}
