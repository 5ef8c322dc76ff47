import Glibc
import Testing

@testable import Containerd

@Suite struct ProcessExitTests {
  @Test func theWaitEndsWhenTheProcessExits() async throws {
    let child = try DaemonProcess(launching: ["/bin/sleep", "600"], output: "/dev/null", environment: [])
    #expect(try await ProcessExit.wait(for: child.pid) { kill(child.pid, SIGKILL) == 0 })
  }

  @Test func anExitEndsAllItsWaitsAndNoOther() async throws {
    let other = Task { try await ProcessExit.wait(for: getpid()) }
    let child = try DaemonProcess(launching: ["/bin/sleep", "600"], output: "/dev/null", environment: [])
    let (openings, opened) = AsyncStream<Void>.makeStream()
    try await withThrowingTaskGroup(of: Bool.self) { [pid = child.pid] group in
      for _ in 1...100 {
        group.addTask {
          try await ProcessExit.wait(for: pid) {
            opened.yield()
            return true
          }
        }
      }
      for await _ in openings.prefix(100) {}
      kill(pid, SIGKILL)
      for try await hasExited in group { #expect(hasExited) }
    }
    other.cancel()
    await #expect(throws: CancellationError.self) { try await other.value }
  }

  @Test func anotherProcessWithThePIDIsNotWaitedFor() async throws {
    #expect(try await !ProcessExit.wait(for: getpid()) { false })
  }

  @Test func aCancelledWaitDoesNotReportAnExit() async throws {
    let wait = Task { try await ProcessExit.wait(for: getpid()) }
    wait.cancel()
    await #expect(throws: CancellationError.self) { try await wait.value }
  }
}
