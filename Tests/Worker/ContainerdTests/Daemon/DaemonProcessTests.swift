import Glibc
import TestKit
import Testing

@testable import Containerd

@Suite struct DaemonProcessTests {
  /// As after execv(2): the program is another, its children are the same.
  @Test func aChildThatIsTakenOverIsSeenToEnd() async throws {
    let child = try DaemonProcess(launching: ["/bin/sleep", "600"], output: "/dev/null", environment: [])
    // Its arguments are there a moment after it has begun.
    try await eventually("it is found") { DaemonProcess(running: child.pid, commandContains: "sleep") != nil }
    let found = try #require(DaemonProcess(running: child.pid, commandContains: "sleep"))
    #expect(found.isRunning)
    kill(found.pid, SIGKILL)
    try await eventually("its end is seen", within: .seconds(60)) { !found.isRunning }
  }
}
