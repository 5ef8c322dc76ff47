import Glibc
import TestKit
import Testing

@testable import Containerd

@Suite struct DaemonProcessTests {
  /// An adopted process can be a child, as after execv(2), which replaces the program but keeps its children.
  @Test func theExitOfAChildProcessIsDetectedEvenIfTheProcessWasAttachedByPID() async throws {
    let child = try DaemonProcess(launching: ["/bin/sleep", "600"], output: "/dev/null", environment: [])
    // The child's arguments appear in /proc a moment after it starts.
    try await eventually("it is found") { DaemonProcess(running: child.pid, commandContains: "sleep") != nil }
    let found = try #require(DaemonProcess(running: child.pid, commandContains: "sleep"))
    #expect(found.isRunning)
    kill(found.pid, SIGKILL)
    try await eventually("its end is seen", within: .seconds(60)) { !found.isRunning }
  }
}
