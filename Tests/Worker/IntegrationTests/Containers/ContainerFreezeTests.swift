import ClusterModel
import Foundation
import NIOConcurrencyHelpers
import TestKit
import Testing
import WorkerTestKit

@testable import Containerd

/// Needs root, containerd, runc and busybox-static.
@Suite("Containers on a real containerd: freeze", .serialized) struct ContainerFreezeTests {
  private static let unifiedRoot = ["/sys/fs/cgroup", "/sys/fs/cgroup/unified"].first {
    FileManager.default.fileExists(atPath: "\($0)/cgroup.controllers")
  }

  @Test func execAndDeleteWaitUntilAFrozenContainerIsThawed() async throws {
    try await TemporaryContainerd.with { box in
      for id in ["a", "b"] { try await box.start(id, "sleep 1000") }
      let containers = box.containers
      let calls = NIOLockedValueBox<[Task<Int32?, any Error>]>([])
      // `whileFrozen` throws if one of the calls thaws a container.
      _ = try await containers.whileFrozen(["a", "b", "gone"], limit: .seconds(60)) {
        let exec = Task { () -> Int32? in
          let command = ExecCommand(arguments: ["/bin/sh", "-c", "exit 5"])
          let output = try await containers.exec(in: "a", command, input: AsyncStream { $0.finish() })
          for try await case .exit(let code) in output { return code }
          return nil
        }
        let kill = Task { try await containers.delete("b")?.code }
        calls.withLockedValue { $0 = [exec, kill] }
        try await Task.sleep(for: .milliseconds(500))
      }
      var codes: [Int32?] = []
      for call in calls.withLockedValue({ $0 }) { codes.append(try await call.value) }
      #expect(codes == [5, 137])

      let freezer = CgroupFreezer(of: "a", in: ContainerCgroups(namespace: box.client.namespace))
      await #expect(throws: DeadlineExceeded.self) {
        try await containers.whileFrozen(["a"], limit: .milliseconds(100)) { try await Task.sleep(for: .seconds(60)) }
      }
      #expect(freezer.state == .running)
      await #expect(throws: WarrenError.self) {
        try await containers.whileFrozen(["a"], limit: .seconds(60)) { freezer.thaw() }
      }
    }
  }

  /// Also runs on a hybrid machine, whose containers use cgroup v1.
  @Test(.enabled(if: unifiedRoot != nil)) func aWatchdogThawsAFrozenV2CgroupAfterATimeout() async throws {
    let cgroups = ContainerCgroups(namespace: "warren-test-\(TaskID.random())", root: try #require(Self.unifiedRoot))
    let parent = "\(cgroups.root)/\(cgroups.namespace)"
    try FileManager.default.createDirectory(atPath: "\(parent)/a", withIntermediateDirectories: true)
    let script = "echo $$ >\(parent)/a/cgroup.procs; exec /bin/sleep 300"
    let pid = try spawn(["/bin/sh", "-c", script], environment: []) { _ in }
    defer {
      kill(pid, SIGKILL)
      waitpid(pid, nil, 0)
      rmdir("\(parent)/a")
      rmdir(parent)
    }
    try await eventually("the process is in the cgroup") { cgroups.contains(pid, in: "a") }
    let freezer = CgroupFreezer(of: "a", in: cgroups)
    _ = try await ContainerFreezer(cgroups: cgroups, clock: .continuous).whileFrozen(["a"], limit: .seconds(60)) {
      #expect(freezer.state == .frozen)
    }
    try await eventually("it is running") { freezer.state == .running }

    freezer.freeze()
    try await eventually("it is frozen") { freezer.state == .frozen }
    let watchdog = try ThawWatchdog(for: [freezer], limit: .milliseconds(50))
    try await eventually("it is running") { freezer.state == .running }
    await watchdog.finish()
  }
}
