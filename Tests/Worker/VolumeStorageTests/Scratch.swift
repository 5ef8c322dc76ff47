import ClusterModel
import Foundation

@testable import VolumeStorage

/// A temporary directory with a node's volumes in `volumes/`.
final class Scratch: Sendable {
  let base = FileManager.default.temporaryDirectory.appending(path: "warren-volumes-\(VolumeID.random())").path
  var directories: VolumeDirectories { VolumeDirectories(root: "\(base)/volumes") }

  init() throws { try FileManager.default.createDirectory(atPath: base, withIntermediateDirectories: true) }

  deinit {
    umount2("\(base)/volumes", Int32(MNT_DETACH))
    try? FileManager.default.removeItem(atPath: base)
  }

  @discardableResult func shell(_ script: String) async throws -> String {
    try await Program.text("sh", ["-ec", "cd \(base); \(script)"], to: "run the test's script")
  }

  func output(of script: String) -> ArchiveSource {
    { [base] write in
      try await Program.run("sh", ["-ec", "cd \(base); \(script)"], to: "make an archive", output: write)
    }
  }

  /// Puts the volumes on a tmpfs of 1 MiB. Needs root.
  func useSmallDisk() async throws { try await shell("mkdir volumes; mount -t tmpfs -o size=1m tmpfs volumes") }
  func fillDisk() async throws { try await shell("cat /dev/zero >volumes/filler || true") }

  /// Mounts the volume for a task of `db` in slot 2.
  func start(_ volume: ClusterVolume, status: TaskStatus = TaskStatus()) async throws {
    let spec = TaskSpec(container: ContainerSpec(image: "x"))
    var task = ClusterTask(id: "t", serviceID: "s", serviceName: "db", slot: 2, revision: 1, spec: spec)
    task.volumes = [VolumeBinding(volume, at: "/data", pins: true)]
    task.status = status
    try await VolumeMounter(directories: directories, runDirectory: "\(base)/run")
      .withMounts(task.volumes, of: task, image: { try await $1(nil) }, progress: { _ in }, { _ in })
  }
}
