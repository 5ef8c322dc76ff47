import ClusterModel
import Foundation
import TestKit
import Testing

@testable import HostNetwork

@Suite struct ToolTests {
  /// More than a pipe holds, so that the program is gone before all is written.
  private static let long = String(repeating: "x", count: 1 << 20)

  /// Runs in its own process, where SIGPIPE is not ignored.
  @Test func aProgramMayEndBeforeItHasReadItsInput() async {
    await #expect(processExitsWith: .success) {
      signal(SIGPIPE, SIG_DFL)
      #expect(try await Tool.run("true", [], input: Self.long).succeeded)
      let failed = try await Tool.run("sh", ["-c", "exec <&-; echo no >&2; exit 3"], input: Self.long)
      #expect(!failed.succeeded && failed.errors == "no\n")
    }
  }

  /// Runs in its own process, because it changes `PATH`.
  @Test func aHangingNftIsKilledAndTheNextCallWorks() async {
    await #expect(processExitsWith: .success) {
      let directory = FileManager.default.temporaryDirectory.appending(path: "warren-\(UUID())").path
      try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: false)
      defer { try? FileManager.default.removeItem(atPath: directory) }
      let hangsOnce = """
        #!/bin/sh
        [ ! -L "$0.pid" ] || exec cat
        trap '' INT TERM
        ln -s $$ "$0.pid"
        exec sleep 3600
        """
      try hangsOnce.write(toFile: "\(directory)/nft", atomically: false, encoding: .utf8)
      try #require(chmod("\(directory)/nft", 0o700) == 0)
      setenv("PATH", directory, 1)
      @Sendable func child() -> Int32? {
        try? Int32(FileManager.default.destinationOfSymbolicLink(atPath: "\(directory)/nft.pid"))
      }

      let clock = ManualClock()
      let call = Task { try await Tool.check("nft", ["-f", "-"], input: Self.long, clock: clock) }
      try await eventually("nft hangs") { child() != nil && clock.sleepers == 1 }
      clock.advance(by: .seconds(60))
      let error = await #expect(throws: WarrenError.self) { try await call.value }
      #expect(error?.code == .deadlineExceeded && error?.message.contains("nft did not finish") == true)
      let pid = try #require(child())
      #expect(kill(pid, 0) != 0)
      #expect(try await Tool.check("nft", ["-f", "-"], input: "rules") == "rules")
    }
  }

  @Test func aProgramReceivesAllOfALongInput() async throws {
    #expect(try await Tool.run("wc", ["-c"], input: Self.long).output == "\(1 << 20)\n")
  }
}
