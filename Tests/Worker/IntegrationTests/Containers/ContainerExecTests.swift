import ClusterModel
import Containerd
import Foundation
import TestKit
import Testing
import WorkerTestKit

/// Needs root, containerd, runc and busybox-static. Each test has a containerd of its own.
@Suite("Containers on a real containerd: exec", .serialized) struct ContainerExecTests {
  @Test func execPassesEnvironmentUserAndInputAndReturnsOutputAndExitCode() async throws {
    try await TemporaryContainerd.with { box in
      try await box.start("web", "sleep 1000")
      var command = ExecCommand(arguments: ["/bin/sh", "-c", "echo $X; pwd; id -u; cat; echo err >&2; exit 5"])
      command.env = ["X=1"]
      command.workingDirectory = "/tmp"
      command.user = "web"
      let (input, feed) = AsyncStream.makeStream(of: ExecInput.self)
      let big = String(repeating: "x", count: 300_000)
      feed.yield(.stdin(Array(big.utf8)))
      feed.yield(.stdinClosed)
      let result = try await collect(try await box.containers.exec(in: "web", command, input: input))
      #expect(result.code == 5 && result.stderr == "err\n")
      #expect(result.stdout == "1\n/tmp\n1000\n" + big)
      let left = try FileManager.default.contentsOfDirectory(atPath: box.directory + "/run/exec")
      #expect(left.isEmpty)
    }
  }

  @Test func anExecTerminalHasItsSizeAndCanBeResized() async throws {
    try await TemporaryContainerd.with { box in
      try await box.start("web", "sleep 1000")
      var command = ExecCommand(arguments: ["/bin/busybox", "sh"])
      command.tty = true
      command.size = TerminalSize(columns: 90, rows: 30)
      let (input, feed) = AsyncStream.makeStream(of: ExecInput.self)
      let stream = try await box.containers.exec(in: "web", command, input: input)
      feed.yield(.stdin(Array("busybox stty size\n".utf8)))
      var text = ""
      var code: Int32?
      var step = 0
      for try await output in stream {
        if case .stdout(let bytes) = output { text += String(decoding: bytes, as: UTF8.self) }
        if case .exit(let value) = output { code = value }
        if step == 0, text.contains("30 90") {
          step = 1
          feed.yield(.resize(TerminalSize(columns: 100, rows: 40)))
          feed.yield(.stdin(Array("busybox stty size\n".utf8)))
        } else if step == 1, text.contains("40 100") {
          step = 2
          feed.yield(.stdin(Array("exit 6\n".utf8)))
        }
      }
      #expect(step == 2 && code == 6)
    }
  }

  @Test func aCommandBlocksWhileItsOutputIsNotRead() async throws {
    try await TemporaryContainerd.with { box in
      try await box.start("web", "sleep 1000")
      let nothing = AsyncStream<ExecInput> { $0.finish() }
      let writer = "i=0; while [ $i -lt 2000 ]; do head -c 65536 /dev/zero; i=$((i+1)); echo $i >/tmp/written; done"
      let stream = try await box.containers.exec(
        in: "web", ExecCommand(arguments: ["/bin/sh", "-c", writer]), input: nothing)
      // Wait until the writer stalls, which must be long before its end.
      var written = (count: 0, looks: 0)
      while written.looks < 10 {
        let text = try await collect(
          try await box.containers.exec(
            in: "web", ExecCommand(arguments: ["/bin/cat", "/tmp/written"]), input: nothing))
        let count = Int(text.stdout.dropLast()) ?? 0
        written = (count, count > 0 && count == written.count ? written.looks + 1 : 0)
      }
      #expect(written.count < 200)
      let all = try await collect(stream)
      #expect(all.code == 0 && all.stdout.utf8.count == 2000 * 65536)
    }
  }

  @Test func execReportsStartFailures() async throws {
    try await TemporaryContainerd.with { box in
      try await box.start("web", "sleep 1000")
      let nothing = AsyncStream<ExecInput> { $0.finish() }
      for (program, code, words) in [
        ("/no/such", 127, "no such file"), ("nosuch", 127, "not found in $PATH"),
        ("/etc/passwd", 126, "permission denied"),
        ("/tmp", 126, "/tmp"),
      ] as [(String, Int32, String)] {
        let refused = try await collect(
          try await box.containers.exec(in: "web", ExecCommand(arguments: [program]), input: nothing))
        // The wording is runc's.
        let expected = TestedPrograms.runtime == nil ? [program, words] : ["exec failed"]
        #expect(refused.code == code && expected.allSatisfy { refused.stderr.contains($0) }, "\(refused)")
      }
      var elsewhere = ExecCommand(arguments: ["/bin/true"])
      elsewhere.workingDirectory = "/nowhere"
      #expect(try await collect(try await box.containers.exec(in: "web", elsewhere, input: nothing)).code == 126)
      #expect(try FileManager.default.contentsOfDirectory(atPath: box.directory + "/run/exec").isEmpty)
      await #expect(throws: WarrenError.self) {
        try await box.containers.exec(in: "none", ExecCommand(arguments: ["/bin/true"]), input: nothing)
      }
    }
  }

  @Test func aUsersCommandOutlivesItsClientAndWarrensOwnEndsWithoutOrphans() async throws {
    try await TemporaryContainerd.with { box in
      // Process 1 reaps nothing, so an orphan that was killed would stay as a zombie.
      try await box.start("web", "exec sleep 1000")
      func run(_ script: String, tty: Bool = false, as name: String? = nil) async throws -> AsyncThrowingStream<
        ExecOutput, any Error
      > {
        var command = ExecCommand(arguments: ["/bin/sh", "-c", script])
        command.tty = tty
        return try await box.containers.exec(in: "web", command, input: AsyncStream { _ in }, ownName: name)
      }
      func leave(_ script: String, tty: Bool = false, as name: String? = nil) async throws {
        for try await output in try await run("echo up; \(script)", tty: tty, as: name) {
          if case .stdout = output { break }
        }
      }
      try await leave("sleep 777 | cat; sleep 777; true", as: "check")
      try await eventually("the check has ended", within: .seconds(30)) {
        !box.containers.isRunning("check", in: "web")
      }
      let processes = try await collect(try await run("ps -o stat,args")).stdout
      #expect(!processes.contains("777") && !processes.contains("Z"), "\(processes)")
      try await leave("cat; seq 300000; touch /tmp/piped")
      try await leave("trap 'touch /tmp/hung-up; exit' HUP; while :; do sleep 0.1; done", tty: true)
      try await eventually("both commands have noticed", within: .seconds(30)) {
        try await collect(try await run("ls /tmp/piped /tmp/hung-up")).code == 0
      }
    }
  }
}
