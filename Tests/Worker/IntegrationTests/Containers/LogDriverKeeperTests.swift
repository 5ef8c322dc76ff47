import ClusterModel
import Foundation
import Synchronization
import TestKit
import Testing
import WorkerTestKit

@testable import Containerd

/// Needs root, containerd, runc and busybox-static.
@Suite("Containers on a real containerd: a killed log driver", .serialized) struct LogDriverKeeperTests {
  /// Writes a line to each stream for each SIGUSR1.
  private static let script = """
    n=0; trap '' PIPE; trap 'n=$((n+1)); echo out$n; echo err$n >&2' USR1; echo ready; while :; do sleep 0.1; done
    """

  private final class Warnings: Sendable {
    let texts = Mutex<Set<String>>([])
    var all: Set<String> { texts.withLock { $0 } }
  }

  private func start(in box: TemporaryContainerd, hasTTY: Bool) async throws -> Int32 {
    let pid = try await box.start("c", Self.script) {
      $0.spec.options.hasTTY = hasTTY
      $0.spec.initProcess = false
    }
    try await eventually("it is ready") { try await !box.log("c").isEmpty }
    return Int32(pid)
  }

  private func drivers(in box: TemporaryContainerd) -> [Int32] {
    fileNames(in: "/proc").compactMap { Int32($0) }.filter {
      kernelText("/proc/\($0)/cmdline").hasSuffix(",\(box.directory)/logs/c\0")
    }
  }

  private func keep(in box: TemporaryContainerd, _ warnings: Warnings) -> Task<Void, any Error> {
    Task { try await box.containers.keepLogDriver(of: "c") { text in warnings.texts.withLock { _ = $0.insert(text) } } }
  }

  /// Waits until this process has the driver's stdout open.
  private func awaitKeeper(of driver: Int32) async throws {
    let target = { try? FileManager.default.destinationOfSymbolicLink(atPath: $0) }
    try await eventually("the keeper holds the pipe") {
      fileNames(in: "/proc/self/fd").contains { target("/proc/self/fd/\($0)") == target("/proc/\(driver)/fd/3") }
    }
  }

  @Test(arguments: [false, true]) func aKilledLogDriverIsReplacedAndNoOutputIsLost(hasTTY: Bool) async throws {
    try await TemporaryContainerd.with { box in
      let pid = try await start(in: box, hasTTY: hasTTY)
      let warnings = Warnings()
      let keeper = keep(in: box, warnings)
      defer { keeper.cancel() }
      let driver = try #require(drivers(in: box).first)
      try await awaitKeeper(of: driver)
      #expect(warnings.all.isEmpty)
      kill(driver, SIGKILL)
      kill(pid, SIGUSR1)
      try await eventually("the output is logged") { try await box.log("c").count == 3 }
      try await eventually("it warns") { warnings.all == [TaskStatus.restartedLogDriverWarning] }
      try await box.containers.delete("c")
      try await eventually("the new driver ends with the container") { drivers(in: box).isEmpty }
    }
  }

  @Test func aLogDriverThatDiedWithoutAKeeperIsReplacedAndTheNextKeeperFindsItsSuccessor() async throws {
    try await TemporaryContainerd.with { box in
      let pid = try await start(in: box, hasTTY: false)
      kill(try #require(drivers(in: box).first), SIGKILL)
      try await eventually("it is dead") { drivers(in: box).isEmpty }
      let (first, second) = (Warnings(), Warnings())
      let keeper = keep(in: box, first)
      try await eventually("it warns") { first.all == [TaskStatus.restartedLogDriverWarning] }
      keeper.cancel()
      _ = await keeper.result
      let next = keep(in: box, second)
      defer { next.cancel() }
      try await awaitKeeper(of: try #require(drivers(in: box).first))
      kill(pid, SIGUSR1)
      try await eventually("both streams are logged") { try await Set(box.log("c")) == ["ready", "out1", "E:err1"] }
      #expect(second.all.isEmpty && drivers(in: box).count == 1)
    }
  }

  @Test func theLogDriverOfATerminalThatDiedWithoutAKeeperIsReported() async throws {
    try await TemporaryContainerd.with { box in
      _ = try await start(in: box, hasTTY: true)
      kill(try #require(drivers(in: box).first), SIGKILL)
      try await eventually("it is dead") { drivers(in: box).isEmpty }
      let warnings = Warnings()
      try await keep(in: box, warnings).value
      #expect(warnings.all == [TaskStatus.noLogDriverWarning])
    }
  }
}
