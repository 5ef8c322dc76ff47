import ChildProcess
import ClusterModel
import Foundation
import Synchronization
import Testing

@Suite struct ChildCommandTests {
  private struct ReaderFailed: Error {}

  private func shell(_ script: String) -> ChildCommand { ChildCommand("sh", ["-c", script]) }

  private func run(_ command: ChildCommand) async throws -> ChildCommand.Exit<String> {
    try await command.text(timeout: .seconds(600), limit: 1 << 16)
  }

  @Test func aBackgroundProgramsChildrenInheritItsPriority() async throws {
    var command = shell("cat /proc/self/oom_score_adj; cut -d' ' -f19 /proc/self/stat; ionice")
    let inherited = try await run(command).output.split(separator: "\n")
    try #require(inherited.count == 3)
    #expect(try String(contentsOfFile: "/proc/self/oom_score_adj", encoding: .utf8) == "\(inherited[0])\n")
    let nice = try #require(Int(inherited[1]))
    command.priority = .background
    #expect(try await run(command).output == "1000\n\(min(nice + 5, 19))\nbest-effort: prio 7\n")
  }

  @Test(arguments: [false, true]) func aLowPriorityChildHasAParentDeathSignal(needsCleanup: Bool) async throws {
    var command = ChildCommand("setpriv", ["--dump"])
    command.environment = [:]
    command.priority = .background
    command.needsCleanup = needsCleanup
    #expect(try await run(command).output.contains("Parent death signal: \(needsCleanup ? "INT" : "KILL")"))
  }

  @Test(arguments: [false, true]) func anErrorWhileReadingOutputKillsTheProcessGroup(needsCleanup: Bool) async throws {
    let lock = FileManager.default.temporaryDirectory.appending(path: "warren-\(UUID())").path
    defer { unlink(lock) }
    var command = shell("exec 9>\(lock); flock 9; trap 'echo; echo clean >&9; exit' INT; sleep 3600 & echo; wait")
    command.needsCleanup = needsCleanup
    await #expect(throws: ReaderFailed.self) {
      try await command.runUntilCancelled { for try await _ in $0 { throw ReaderFailed() } }
    }
    // The lock is free only when sleep has ended too.
    #expect(try await run(ChildCommand("flock", [lock, "cat", lock])).output == (needsCleanup ? "clean\n" : ""))
  }

  @Test(arguments: ["sleep 3600", "exec >&- 2>&-; sleep 3600", "yes >&2"])
  func aProgramThatRunsPastItsDeadlineFailsWithDeadlineExceeded(script: String) async {
    let error = await #expect(throws: WarrenError.self) {
      try await shell(script).text(timeout: .milliseconds(100), limit: 0)
    }
    #expect(error?.code == .deadlineExceeded)
  }

  @Test func aProgramsOutputAndStandardErrorAreLimitedInSize() async throws {
    let error = await #expect(throws: WarrenError.self) { try await run(shell("yes")) }
    #expect(error?.code == .resourceExhausted)
    let exit = try await run(shell("yes | head -c 1000000 >&2; exit 3"))
    #expect(exit.status == 3 && exit.errors.utf8.count == 64 << 10)
  }

  @Test func standardErrorIsDeliveredEvenIfReadingStandardOutputFails() async {
    let errors = Mutex<[UInt8]>([])
    let note: ChildCommand.ErrorReader = { piece in errors.withLock { $0 += piece } }
    _ = try? await shell("printf why >&2; echo").runUntilCancelled(errors: note) {
      for try await _ in $0 { throw ReaderFailed() }
    }
    #expect(errors.withLock { $0 } == Array("why".utf8))
  }

  @Test func aProgramSucceedsEvenIfItClosesItsStdinWhileAnotherProgramIsStillWriting() async throws {
    var command = shell("head -c 2; exec <&-; sleep 0.1")
    command.input = .stream { write in
      _ = try await shell("yes").runUntilCancelled { for try await piece in $0 { try await write(piece) } }
    }
    #expect(try await run(command).output == "y\n")
  }

  @Test func anEndlessInputStreamStopsWhenTheProgramExits() async throws {
    let input = ChildCommand.Input.stream { write in
      try? await Task.sleep(for: .milliseconds(100))
      while true { try await write([0]) }
    }
    #expect(try await run(ChildCommand("false", [], input: input)).status == 1)
  }

  @Test func aChildProcessDoesNotInheritOtherOpenDescriptors() async throws {
    let descriptor = fcntl(2, F_DUPFD, 100)
    defer { close(descriptor) }
    #expect(try await run(shell("test ! -e /proc/self/fd/\(descriptor)")).succeeded)
  }

  @Test func theSearchPathDropsRelativeEntriesAndAppendsTheSystemDirectories() async throws {
    var command = ChildCommand("env", [])
    command.environment = [:]
    command.searchPath = SearchPath(".:/opt/x::bin:/bin")
    let expected = "PATH=/opt/x:/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin\n"
    #expect(try await run(command).output == expected)
  }

  @Test func theErrorForAMissingProgramNamesIt() async {
    let error = await #expect(throws: WarrenError.self) { try await run(ChildCommand("warren-missing", [])) }
    #expect(error?.code == .failedPrecondition && error?.message.hasPrefix("warren-missing is not installed") == true)
  }
}
