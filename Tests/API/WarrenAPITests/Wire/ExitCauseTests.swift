import ClusterModel
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

struct ExitCauseTests {
  private typealias Exit = ClusterModel.ExitStatus

  private func decoded(_ cause: Warren_V1_ExitCause, _ reason: String) -> Exit.Cause {
    var wire = Warren_V1_ExitStatus()
    wire.cause = cause
    wire.reason = reason
    return Exit(wire: wire).cause
  }

  @Test func theExitCauseIsInferredFromTheReasonTextIfAnOlderReleaseOmitsIt() {
    let reasons: [Exit.Cause: [String]] = [
      .exited: ["exited", "exited with 3", "killed by SIGKILL"],
      .outOfMemory: ["out of memory", "exited with 1 after running out of memory"],
      .couldNotStart: ["could not start: no such image", "could not start: out of memory"],
      .unhealthy: ["unhealthy", "unhealthy: exited with 1: out of memory"],
      .timedOut: ["timed out after 5s"],
      .stoppedOnRequest: ["stopped on request"],
      .lostLease: ["stopped because its node lost the lease on its data"],
      .lostWithMachine: ["lost when its machine went down"],
      .other: ["", "lost when its runtime went down", "stopped with vpn, whose network it shares"],
    ]
    for (cause, texts) in reasons {
      for text in texts { #expect(decoded(.unspecified, text) == cause, "\(text)") }
    }
  }

  @Test func aKnownExitCauseOverridesTheReasonText() {
    #expect(decoded(.other, "containerd: out of memory") == .other)
    #expect(decoded(.UNRECOGNIZED(99), "out of memory") == .outOfMemory)
  }

  @Test func aRequestedStopOverridesAStaleExitCause() {
    #expect(decoded(.outOfMemory, "stopped on request") == .stoppedOnRequest)
  }
}
