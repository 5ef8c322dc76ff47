import Containerd
import Foundation
import Glibc
import Logging
import NIOConcurrencyHelpers
import TestKit
import Testing
import WorkerTestKit

/// Tests the containerd that Warren starts itself, when either of the two dies. Needs root and containerd.
@Suite("Warren's own containerd", .serialized) struct OwnContainerdTests {
  /// Runs `body` with a temporary folder for a daemon, and then kills its containerd and removes the folder.
  private static func withFolder(_ body: (String) async throws -> Void) async throws {
    let folder = "/tmp/warren-own-\(String(UInt32.random(in: .min ... .max), radix: 36))"
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    let outcome: Result<Void, any Error>
    do { outcome = .success(try await body(folder)) } catch { outcome = .failure(error) }
    if let pid = pid(folder), command(pid).contains(folder) { kill(pid, SIGKILL) }
    try? FileManager.default.removeItem(atPath: folder)
    try outcome.get()
  }

  private static func configuration(_ folder: String) -> ContainerdDaemon.Configuration {
    var configuration = ContainerdDaemon.Configuration(directory: folder, searchPath: TestedPrograms.searchPath)
    configuration.systemSocket = folder + "/none.sock"
    return configuration
  }

  /// A configuration that runs a shell script in containerd's place.
  private static func configuration(_ folder: String, running script: String, clock: ManualClock) throws
    -> ContainerdDaemon.Configuration
  {
    let program = folder + "/bin/containerd"
    try FileManager.default.createDirectory(atPath: folder + "/bin", withIntermediateDirectories: true)
    try "#!/bin/sh\n\(script)\n".write(toFile: program, atomically: true, encoding: .utf8)
    try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: program)
    var configuration = Self.configuration(folder)
    configuration.searchPath = [folder + "/bin", "/usr/bin", "/bin"]
    configuration.clock = clock
    return configuration
  }

  private static func pid(_ folder: String) -> Int32? {
    (try? String(contentsOfFile: folder + "/containerd.pid", encoding: .utf8)).flatMap { Int32($0) }
  }

  private static func command(_ pid: Int32) -> String {
    FileManager.default.contents(atPath: "/proc/\(pid)/cmdline").map { String(decoding: $0, as: UTF8.self) } ?? ""
  }

  private static func answers(_ folder: String) async -> Bool {
    await ContainerdProbe.answers(folder + "/containerd.sock", within: .seconds(5))
  }

  @Test func containerdOutlivesTheDaemonAndTheNextDaemonAdoptsIt() async throws {
    try await Self.withFolder { folder in
      await #expect(processExitsWith: .signal(SIGKILL)) { [folder = folder as String] in
        let daemon = try await ContainerdDaemon.find(Self.configuration(folder), logger: TemporaryContainerd.silence)
        async let _ = daemon.run()
        try await eventually("it answers") { await Self.answers(folder) }
        kill(getpid(), SIGKILL)
      }
      let left = try #require(Self.pid(folder))
      #expect(await Self.answers(folder), "it runs without Warren")
      let settings = try String(contentsOfFile: folder + "/config.toml", encoding: .utf8)
      #expect(
        settings.contains("\"io.containerd.timeout.shim.load\" = \"1m\""),
        "a shim on a busy machine is not taken for dead")

      let daemon = try await ContainerdDaemon.find(Self.configuration(folder), logger: TemporaryContainerd.silence)
      let life = Task { try await daemon.run() }
      try await eventually("it is watched") {
        kill(left, SIGKILL)
        return Self.pid(folder) != left
      }
      try await eventually("the next one answers") { await Self.answers(folder) }
      let next = try #require(Self.pid(folder))
      #expect(Self.command(next).contains(folder))

      life.cancel()
      _ = await life.result
      #expect(Self.pid(folder) == nil)
      #expect(kill(next, 0) != 0, "a stop of Warren stops it, too")
    }
  }

  @Test func aRunningManagedContainerdIsAdoptedAndNotStartedTwice() async throws {
    try await Self.withFolder { folder in
      await #expect(processExitsWith: .signal(SIGKILL)) { [folder = folder as String] in
        let daemon = try await ContainerdDaemon.find(Self.configuration(folder), logger: TemporaryContainerd.silence)
        async let _ = daemon.run()
        try await eventually("it answers") { await Self.answers(folder) }
        kill(getpid(), SIGKILL)
      }
      let left = try #require(Self.pid(folder))
      let events = Events()
      let daemon = try await ContainerdDaemon.find(Self.configuration(folder), logger: events.logger)
      let life = Task { try await daemon.run() }
      try await eventually("it is taken over") { events.seen.contains("containerd.adopted") }
      #expect(Self.pid(folder) == left && !events.seen.contains("containerd.started"))
      life.cancel()
      _ = await life.result
    }
  }

  @Test func aCrashingManagedContainerdIsRestartedWithBackoff() async throws {
    try await Self.withFolder { folder in
      let (clock, events) = (ManualClock(), Events())
      let daemon = try await ContainerdDaemon.find(
        Self.configuration(folder, running: "exit 1", clock: clock), logger: events.logger)
      let life = Task { try await daemon.run() }
      try await eventually("it was started ten times") {
        if let delay = clock.nextWakeup { clock.advance(by: delay) }
        return events.pauses.count == 10
      }
      let seconds = [0.25, 0.5, 1, 2, 4, 8, 16, 30, 30, 30]
      #expect(events.pauses == seconds.map { "\(Duration.seconds($0))" })
      life.cancel()
      _ = await life.result
    }
  }

  /// The disk, a small tmpfs, has no room for containerd's configuration or its pid file.
  @Test func aManagedContainerdIsRestartedOnAFullDisk() async throws {
    try await Self.withFolder { folder in
      try #require(mount("tmpfs", folder, "tmpfs", 0, "size=1m") == 0, "run the tests as root")
      defer { umount2(folder, Int32(MNT_DETACH)) }
      let (clock, events) = (ManualClock(), Events())
      let daemon = try await ContainerdDaemon.find(
        Self.configuration(folder, running: "exec sleep 600", clock: clock), logger: events.logger)
      let life = Task { try await daemon.run() }
      try await eventually("it is started") { events.seen.contains("containerd.started") }
      let first = try #require(Self.pid(folder))

      let filler = open(folder + "/filler", O_CREAT | O_WRONLY, 0o600)
      let zeros = [UInt8](repeating: 0, count: 4096)
      while write(filler, zeros, zeros.count) > 0 {}
      close(filler)
      kill(first, SIGKILL)
      try await eventually("it is started again") {
        if let delay = clock.nextWakeup { clock.advance(by: delay) }
        return events.seen.contains("containerd.failed") || events.seen.count { $0 == "containerd.started" } == 2
      }
      #expect(!events.seen.contains("containerd.failed") && Self.pid(folder) == first)

      unlink(folder + "/filler")
      try await eventually("its number is kept") {
        if let delay = clock.nextWakeup { clock.advance(by: delay) }
        return Self.pid(folder) != first
      }
      life.cancel()
      _ = await life.result
      #expect(events.seen.count { $0 == "containerd.started" } == 2, "one runs, and is watched")
    }
  }

  /// containerd keeps writing to the same file after it is truncated.
  @Test func aManagedContainerdsLogIsKeptShortWhileItRuns() async throws {
    try await Self.withFolder { folder in
      let (clock, log) = (ManualClock(), folder + "/containerd.log")
      let script = "head -c 10000001 /dev/zero; while [ -s \(log) ]; do sleep 0.01; done; echo more; exec sleep 600"
      let daemon = try await ContainerdDaemon.find(
        Self.configuration(folder, running: script, clock: clock), logger: TemporaryContainerd.silence)
      let life = Task { try await daemon.run() }
      try await eventually("it goes on in an empty log") {
        if let delay = clock.nextWakeup { clock.advance(by: delay) }
        return FileManager.default.contents(atPath: log) == Data("more\n".utf8)
      }
      #expect(FileManager.default.contents(atPath: log + ".1")?.count == 10_000_000)
      life.cancel()
      _ = await life.result
    }
  }

  @Test func theSystemsContainerdIsUsedButNeverStopped() async throws {
    try await TemporaryContainerd.with { box in
      try await Self.withFolder { folder in
        var configuration = Self.configuration(folder)
        configuration.systemSocket = box.place.socketPath
        let daemon = try await ContainerdDaemon.find(configuration, logger: TemporaryContainerd.silence)
        #expect(daemon.choice == .system && daemon.socketPath == box.place.socketPath)
        let life = Task { try await daemon.run() }
        life.cancel()
        _ = await life.result
        #expect(await ContainerdProbe.answers(box.place.socketPath, within: .seconds(5)))
      }
    }
  }

  /// Records the log events of containerd's supervisor.
  private final class Events: Sendable {
    private let state = NIOLockedValueBox<(seen: [String], pauses: [String])>(([], []))
    var seen: [String] { state.withLockedValue { $0.seen } }
    var pauses: [String] { state.withLockedValue { $0.pauses } }

    var logger: Logger {
      let handler = EventLog { event in
        self.state.withLockedValue { state in
          state.seen.append("\(event.message)")
          if "\(event.message)" == "containerd.starting-again", let pause = event.metadata?["after"] {
            state.pauses.append("\(pause)")
          }
        }
      }
      return Logger(label: "test") { _ in handler }
    }
  }
}
