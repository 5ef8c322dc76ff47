import ClusterModel
import Foundation
import NIOConcurrencyHelpers
import TestKit
import Testing
import WorkerTestKit

@testable import Worker

/// Needs root and `/dev/fuse`.
@Suite(.timeLimit(.minutes(10))) final class VolumeReconcilerTests: Sendable {
  private let base = "/tmp/warren-volume-reconciler-\(UUID().uuidString)"
  private let reports = NIOLockedValueBox<[String]>([])

  init() throws {
    try FileManager.default.createDirectory(atPath: "\(base)/image", withIntermediateDirectories: true)
    try Data().write(to: URL(filePath: "\(base)/image/seed"))
  }

  deinit { try? FileManager.default.removeItem(atPath: base) }

  private func reconciler(timeout: Duration? = nil) -> VolumeReconciler {
    VolumeReconciler(directory: "\(base)/volumes", runDirectory: "\(base)/run", mountTimeout: timeout) { spec in
      for mount in spec.mounts where access(mount.source, F_OK) != 0 {
        throw WarrenError(.failedPrecondition, "no \(mount.source)")
      }
    }
  }

  /// A task with the volume `data` at `/data`.
  /// - Parameter device: if set, the volume has driver options that mount this path.
  private func task(device: String? = nil, _ change: (inout Mount) -> Void = { _ in }) -> ClusterTask {
    var volume = ClusterVolume(id: "v", name: "data")
    if let device { volume.options = VolumeOptions(["type": "none", "o": "bind", "device": device]) }
    var mount = Mount(kind: .volume, source: "data", target: "/data")
    change(&mount)
    var task = ClusterTask.sample { $0.mounts = [mount] }
    task.volumes = [VolumeBinding(volume, at: "/data", pins: true)]
    return task
  }

  private func names(in path: String) -> [String] {
    ((try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []).sorted()
  }

  @Test func namedVolumesAndVolumesDeclaredByTheImageAreBindMountedAndOutliveTheContainer() async throws {
    let volumes = reconciler()
    let image = ContainerImage.fake(volumes: ["/cache"], directory: "\(base)/image")
    let inputs = try await volumes.inputs(for: task { $0.readOnly = true }, image: image)
    #expect(inputs.mounts.map { "\($0.kind) \($0.target) \($0.readOnly)" } == ["bind /data true", "bind /cache false"])
    #expect(inputs.mounts.first?.source == "\(base)/volumes/v/data")
    #expect(inputs.volumes.map(\.isAnonymous) == [false, true])
    try await volumes.release("t-0")
    try await volumes.sweep { WantedContainers(containers: [], tasks: []) }
    #expect(inputs.mounts.map { names(in: $0.source) } == [["seed"], ["seed"]])
  }

  @Test func bindSourcesAreCreatedAndCheckedBeforeAnyVolumeIsCreated() async throws {
    var created = Mount(kind: .bind, source: "\(base)/parent/child", target: "/child")
    created.createsSource = true
    var task = task()
    for name in ["parent", "missing"] {
      task.spec.container.mounts.append(Mount(kind: .bind, source: "\(base)/\(name)", target: "/\(name)"))
    }
    task.spec.container.mounts.append(created)
    let error = await #expect(throws: WarrenError.self) { try await self.reconciler().inputs(for: task) }
    #expect(error?.message == "no \(base)/missing")
    #expect(names(in: base) == ["image", "parent"])
  }

  @Test func tooManyAnonymousVolumesAreRefused() async throws {
    let image = ContainerImage.fake(volumes: (0...ContainerSpec.mostAnonymousVolumes).map { "/v\($0)" })
    let error = await #expect(throws: WarrenError.self) {
      try await self.reconciler().inputs(for: .sample(), image: image)
    }
    #expect(error?.message.contains("more than 64 anonymous volumes") == true)
    #expect(names(in: "\(base)/volumes").isEmpty)
  }

  @Test(arguments: [false, true])
  func aVolumeIsMountedOnTheHostOnlyWhileItsContainerIsBeingCreated(fails: Bool) async throws {
    var seen: [String] = []
    let check: (ContainerInputs) throws -> Void = {
      seen = self.names(in: $0.mounts[0].source)
      if fails { throw WarrenError(.internalError, "runc failed") }
    }
    let inputs = try? await reconciler().inputs(for: task(device: "\(base)/image"), check: check)
    #expect(seen == ["seed"] && (inputs == nil) == fails)
    try await eventually("it is unmounted") { names(in: "\(base)/run").isEmpty }
    #expect(names(in: "\(base)/image") == ["seed"])
  }

  /// The first case hangs in mount(2), the second when the mounted directory is read.
  @Test(arguments: ["/export", ""]) func aMountThatHangsIsReportedAndTimesOut(path: String) async throws {
    let volumes = reconciler(timeout: .seconds(3))
    try await HungFileSystem.with { hung in
      let error = await #expect(throws: WarrenError.self) {
        try await volumes.inputs(
          for: self.task(device: hung + path), progress: { text in self.reports.withLockedValue { $0.append(text) } })
      }
      #expect(error?.message == "the server of volume data does not answer; check it and the network")
      #expect(reports.withLockedValue { $0 } == ["waiting for the server of volume data"])
    }
    try await eventually("it is tried again once the call has returned") {
      (try? await volumes.inputs(for: task(device: "\(base)/image"))) != nil
    }
    try await eventually("nothing stays mounted") { names(in: "\(base)/run").isEmpty }
  }

  @Test func aTaskWaitingForAHungMountCanBeStopped() async throws {
    let volumes = reconciler(timeout: .seconds(3600))
    try await HungFileSystem.with { hung in
      let task = task(device: "\(hung)/export")
      var waiting: [Task<ContainerInputs, any Error>] = []
      for count in 1...2 {
        let progress: @Sendable (String) -> Void = { text in self.reports.withLockedValue { $0.append(text) } }
        waiting.append(Task { try await volumes.inputs(for: task, progress: progress) })
        try await eventually("it says why it waits") { reports.withLockedValue { $0.count } == count }
      }
      for work in waiting.reversed() {
        work.cancel()
        await #expect(throws: CancellationError.self) { try await work.value }
      }
    }
  }
}
