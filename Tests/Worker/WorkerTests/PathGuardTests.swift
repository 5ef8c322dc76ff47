import ClusterModel
import Foundation
import TestKit
import Testing
import VolumeStorage
import WorkerTestKit

@testable import Worker

/// Needs root and `/dev/fuse`.
@Suite(.timeLimit(.minutes(10))) final class PathGuardTests: Sendable {
  private let base = "/tmp/warren-paths-\(UUID().uuidString)"
  /// The name has a space, which the mount table escapes.
  private var disk: String { "\(base)/data disk" }
  private var volumes: VolumeReconciler {
    VolumeReconciler(directory: "\(base)/volumes", runDirectory: "\(base)/run") { _ in }
  }

  init() throws {
    try makeDirectory(disk)
    try makeDirectory("\(base)/contents/db/table")
  }

  deinit {
    unmountDisk()
    try? FileManager.default.removeItem(atPath: base)
  }

  private func makeDirectory(_ path: String) throws {
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
  }

  private func mountDisk() throws { try #require(mount("\(base)/contents", disk, nil, UInt(MS_BIND), nil) == 0) }
  private func unmountDisk() { umount2(disk, Int32(MNT_DETACH)) }
  private func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

  private func task(_ path: String, data: VolumeID = "p", usedAt: Int64 = 100) -> ClusterTask {
    var mount = Mount(kind: .bind, source: path, target: "/\(data)")
    mount.createsSource = true
    var record = ClusterVolume(id: data, path: path, on: "n1")
    record.usedAt = Timestamp(seconds: usedAt)
    var task = ClusterTask.sample { $0.mounts = [mount] }
    task.paths = [VolumeBinding(record, at: mount.target, pins: true)]
    return task
  }

  private func refusal(of task: ClusterTask) async -> String {
    await #expect(throws: WarrenError.self) { try await self.volumes.inputs(for: task) }?.message ?? ""
  }

  @Test func aPathIsNotRecreatedEmptyAfterItsDataGoesMissing() async throws {
    let path = "\(base)/new"
    try await volumes.inputs(for: task(path))
    #expect(rmdir(path) == 0)
    var used = task(path, data: "q")
    used.paths[0].isNew = false
    var restarted = task(path, data: "q")
    restarted.status.hasMountedVolumes = true
    for task in [task(path), used, restarted] {
      #expect(await refusal(of: task).hasPrefix("\(path) had data and is missing; its disk may not be mounted"))
    }
    #expect(!exists(path))
    try await volumes.inputs(for: task(path, data: "q"))
    #expect(exists(path))
  }

  @Test(arguments: ["", "/db"]) func aBindMountIsRefusedWhileItsDiskIsUnmounted(below: String) async throws {
    let path = disk + below
    try makeDirectory(path)
    try mountDisk()
    try await volumes.inputs(for: task(path))
    unmountDisk()
    var both = task(path)
    both.paths += task("\(path)/new", data: "new").paths
    both.spec.container.mounts.insert(contentsOf: task("\(path)/new", data: "new").spec.container.mounts, at: 0)
    #expect(await refusal(of: both).contains("may not be mounted at \(disk)"))
    #expect(await volumes.paths.survey([path]).paths == [path: .missing])
    try mountDisk()
    try await volumes.inputs(for: task(path))
    unmountDisk()
    try await volumes.inputs(for: task(path, data: "again", usedAt: 200))
    #expect(await volumes.paths.survey([path]).paths == [path: .empty])
  }

  @Test func aBindVolumeIsRefusedWhileItsDiskIsUnmounted() async throws {
    var volume = ClusterVolume(id: "v", name: "data")
    volume.options = VolumeOptions(["type": "none", "o": "bind", "device": disk])
    var task = ClusterTask.sample { $0.mounts = [Mount(kind: .volume, source: "data", target: "/data")] }
    task.volumes = [VolumeBinding(volume, at: "/data", pins: true)]
    try mountDisk()
    try await volumes.inputs(for: task)
    unmountDisk()
    #expect(await refusal(of: task).contains("the device of volume data, had data and is empty"))
    #expect(await volumes.paths.survey([]).copies.isEmpty)
  }

  @Test func theUnmountedDiskCheckAlsoCoversTasksThatWereAlreadyRunning() async throws {
    try mountDisk()
    var running = task(disk)
    running.status.state = .running
    let volumes = volumes
    let work = Task { await volumes.run() }
    defer { work.cancel() }
    await volumes.take(.change(updated: [running], removed: []))
    try await eventually("it is noted") { volumes.paths.hasNote(of: running.paths[0]) }
    unmountDisk()
    #expect(await refusal(of: task(disk)).contains("had data and is empty"))
  }

  @Test func aTrackedHostPathIsNotListedAsAVolumeAndUntrackingItKeepsItsFiles() async throws {
    let path = "\(base)/contents"
    for seconds: Int64 in [300, 200] { try await volumes.inputs(for: task(path, usedAt: seconds)) }
    let notes = await volumes.paths.survey([]).copies
    #expect(notes.map { [$0.dataID, $0.name, $0.path] } == [["p", path, path]])
    #expect(notes.first?.usedAt == Timestamp(seconds: 300))
    #expect(await volumes.mounter.directories.list(nil, withSizes: false).isEmpty)
    try await volumes.mounter.delete("p")
    #expect(await volumes.paths.survey([]).copies.isEmpty)
    #expect(exists("\(path)/db/table"))
  }

  @Test func checkingWhichPathsContainDataSkipsAPathOnAHungFileSystem() async throws {
    try makeDirectory("\(disk)/lost+found")
    try Data().write(to: URL(filePath: "\(base)/file"))
    let expected: [String: NodeData.PathState] = [
      disk: .empty, "\(base)/contents": .hasContent, "\(base)/file": .hasContent, "\(base)/file/below": .missing,
      "\(base)/none": .missing,
    ]
    let found = try await HungFileSystem.with { await volumes.paths.survey([$0] + expected.keys).paths }
    #expect(found == expected)
  }
}
