import ClusterModel
import Containerd
import NIOConcurrencyHelpers
import Testing
import WorkerTestKit

@testable import Worker

/// Needs root, containerd, runc and busybox-static.
@Suite("A worker on a real containerd: copies", .serialized) struct WorkerCopyTests {
  private static func dump(_ script: String, in ids: [String], _ box: TemporaryContainerd) async throws -> Int {
    let size = NIOLockedValueBox(0)
    try await DumpCommand(arguments: ["/bin/sh", "-c", script], name: "data").run(inOneOf: ids, box.containers) {
      piece in size.withLockedValue { $0 += piece.count }
    }
    return size.withLockedValue { $0 }
  }

  @Test func aFailedHealthCheckIsRetriedIfTheContainerWasFrozenMeanwhile() async throws {
    try await WorkerNode.with(77) { node in
      let spec = TaskSpec(container: ContainerSpec(image: "x"))
      let task = ClusterTask(id: "t", serviceID: "s", serviceName: "db", slot: 1, revision: 1, spec: spec)
      let container = TaskContainer(task: task, attempt: 0)
      try await node.box.start(container.id, "sleep 1000")
      let failsOnce = "[ -e /go ] && exit; echo probing >/proc/1/fd/1; until [ -e /go ]; do sleep 0.1; done; exit 1"
      var check = HealthCheck(.exec(["/bin/sh", "-c", failsOnce]))
      check.timeout = .seconds(120)
      let probe = Task { [check] in try await node.runtime().probe(container, check, for: .liveness) }
      try await node.box.logged(container.id, "probing")
      _ = try await node.box.containers.whileFrozen([container.id], limit: .seconds(60)) {}
      _ = try await Self.dump(": >/go; echo done", in: [container.id], node.box)
      #expect(try await probe.value.isSuccess)
    }
  }

  @Test func timeSpentFrozenDoesNotCountAgainstAContainersStopGracePeriod() async throws {
    try await TemporaryContainerd.with { box in
      try await box.start("db", "trap 'echo stopping; sleep 0.5; sleep 0.5; exit 0' TERM; echo up; sleep 1000 & wait")
      try await box.logged("db", "up")
      let stop = Task { try await box.containers.stop("db", grace: .seconds(5)) }
      try await box.logged("db", "stopping")
      _ = try await box.containers.whileFrozen(["db"], limit: .seconds(60)) { try await Task.sleep(for: .seconds(5)) }
      #expect(try await stop.value?.code == 0)
    }
  }

  @Test func aFailedOrEmptyDatabaseDumpIsAnError() async throws {
    try await TemporaryContainerd.with { box in
      try await box.start("db", "sleep 1000")
      #expect(try await Self.dump("busybox head -c 5000000 /dev/zero", in: ["gone", "db"], box) == 5_000_000)
      let failed = await #expect(throws: WarrenError.self) {
        try await Self.dump("echo half; echo no such table >&2; exit 3", in: ["db"], box)
      }
      #expect(failed?.message.contains("exited with 3: no such table") == true)
      let silent = await #expect(throws: WarrenError.self) { try await Self.dump("echo >/dump", in: ["db"], box) }
      #expect(silent?.message.contains("printed nothing") == true)
      let absent = await #expect(throws: WarrenError.self) { try await Self.dump(":", in: ["gone"], box) }
      #expect(absent?.code == .notFound)
    }
  }
}
