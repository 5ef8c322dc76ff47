import Glibc
import Testing

@testable import Containerd

@Suite struct ProcessExitTests {
  @Test func theWaitEndsWhenTheProcessExits() async throws {
    let child = try DaemonProcess(launching: ["/bin/sleep", "600"], output: "/dev/null", environment: [])
    #expect(try await ProcessExit.wait(for: child.pid) { kill(child.pid, SIGKILL) == 0 })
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
