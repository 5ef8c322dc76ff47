import ClusterModel
import Foundation
import Testing

@testable import VolumeStorage

@Suite final class VolumeStorageTests: Sendable {
  private let base = FileManager.default.temporaryDirectory.appending(path: "warren-volumes-\(VolumeID.random())").path
  private var directories: VolumeDirectories { VolumeDirectories(root: "\(base)/volumes") }

  init() throws { try FileManager.default.createDirectory(atPath: base, withIntermediateDirectories: true) }
  deinit { try? FileManager.default.removeItem(atPath: base) }

  @discardableResult private func shell(_ script: String) async throws -> String {
    try await Program.text("sh", ["-ec", "cd \(base); \(script)"], to: "run the test's script")
  }

  private func output(of script: String) -> ArchiveSource {
    { [base] write in
      try await Program.run("sh", ["-ec", "cd \(base); \(script)"], to: "make an archive", output: write)
    }
  }

  private func request(_ id: String) -> VolumeImport { VolumeImport(VolumeCopy(dataID: id, name: "data")) }

  private func task(_ volume: ClusterVolume) -> ClusterTask {
    var task = ClusterTask(
      id: "t", serviceID: "s", serviceName: "db", slot: 1, revision: 1,
      spec: TaskSpec(container: ContainerSpec(image: "x")))
    task.volumes = [VolumeBinding(volume, at: "/data", pins: true)]
    return task
  }

  private func start(_ task: ClusterTask) async throws {
    let mounter = VolumeMounter(directories: directories, runDirectory: "\(base)/run")
    try await mounter.withMounts(
      task.volumes, of: task, image: { [base] in try await $1("\(base)/image") }, progress: { _ in }, { _ in })
  }

  @Test func aCopyKeepsModesLinksAndHoles() async throws {
    try await directories.make("a", name: "data")
    try await shell(
      "cd volumes/a/data; echo x >f; chmod 4750 f; ln f hard; ln -s /etc/passwd soft; mkfifo pipe; truncate -s 64M holes; chmod 710 ."
    )
    try await directories.import(request("b")) { [directories] in
      try await directories.export("a", mayChange: false, to: $0)
    }
    let listing = "find . -printf '%p %M %n %l %b %T@\\n' | sort"
    #expect(try await shell("cd volumes/b/data; \(listing)") == shell("cd volumes/a/data; \(listing)"))
    #expect(try await directories.checksum("a") == directories.checksum("b"))
    try await shell("echo y >volumes/b/data/f")
    #expect(try await directories.checksum("a") != directories.checksum("b"))
    #expect(
      await directories.list(nil, withSizes: true).map { "\($0.dataID) \($0.name) \($0.sizeBytes != nil)" } == [
        "a data true", "b data true",
      ])
  }

  @Test(arguments: ["tar -C in -c .", "tar -C in -cz .", "tar -C in -c --format=ustar -b1 f"])
  func plainAndCompressedTarArchivesAreImported(_ command: String) async throws {
    try await shell("mkdir in; echo x >in/f")
    try await directories.import(request("a"), from: output(of: command))
    #expect(try await shell("cat volumes/a/data/f") == "x\n")
  }

  @Test(arguments: [
    "true", "echo text", "tar -C in -c f g | head -c 1024", "tar -C in -c f g | head -c 700",
    "tar -C in -cz f g | head -c 60",
    "tar -C in -cP --transform 's,^f,../../../out/f,' f", "tar -C in -cP --transform 's,^f,link/f,' link f",
    "tar -C in -c f; exit 1",
  ])
  func aBadArchiveLeavesNoFilesBehind(_ command: String) async throws {
    try await shell("mkdir in out; echo x >in/f; echo y >in/g; ln -s $PWD/out in/link")
    await #expect(throws: WarrenError.self) {
      try await self.directories.import(self.request("a"), from: self.output(of: command))
    }
    #expect(try await shell("find out volumes -mindepth 1") == "")
  }

  @Test func imageFilesAreCopiedIntoAVolumeAgainOnlyIfTheFirstCopyWasInterrupted() async throws {
    try await shell("mkdir -m 750 image; echo first >image/f")
    let task = task(ClusterVolume(id: "a", name: "data"))
    try await start(task)
    try await shell("echo second >image/f")
    try await start(task)
    #expect(try await shell("cd volumes/a/data; stat -c %a .; cat f") == "750\nfirst\n")
    try await shell("touch volumes/a.filling")
    try await start(task)
    #expect(try await shell("cat volumes/a/data/f; ls volumes") == "second\na\n")
  }

  @Test func aTaskFailsToStartRatherThanGetAnEmptyVolumeIfTheVolumesDataIsMissing() async throws {
    var volume = ClusterVolume(id: "a", name: "data")
    var restarted = task(volume)
    (volume.hasData, restarted.status.hasMountedVolumes) = (true, true)
    for task in [task(volume), restarted] {
      let error = await #expect(throws: WarrenError.self) { try await self.start(task) }
      #expect(error?.code == .dataLoss)
    }
    #expect(!directories.exists("a"))
  }

  @Test func cleanupRemovesOnlyPartialAndDeletedVolumeDirectories() async throws {
    try await shell("mkdir -p volumes/a/data volumes/b.partial/data volumes/c.deleted/data")
    try await directories.removeLeftovers()
    await #expect(throws: WarrenError.self) { try await self.directories.delete("../volumes") }
    #expect(try await shell("ls volumes") == "a\n")
  }

  @Test func volumeOptionsBecomeMountFlagsAndData() {
    let call = { (type: String, device: String, options: String) in
      MountCall(VolumeOptions(["type": type, "device": device, "o": options])) { "ip-of-\($0)" }
    }
    #expect(call("nfs", ":/export", "addr=nas,ro,nfsvers=4").data == ["addr=ip-of-nas", "nfsvers=4"])
    #expect(call("nfs", "nas:/export", "ro").flags == MS_RDONLY)
    #expect(call("cifs", "//nas/share", "password=a,,b").data.joined(separator: ",") == "password=a,,b,addr=ip-of-nas")
    #expect(call("none", "/srv", "bind").flags == MS_BIND)
  }

  @Test func passwordsInMountOptionsAreHidden() {
    let options = VolumeOptions(["o": "user=ann%one,password=t,,wo,Pass=three,uid=1"])
    #expect(options.withoutPasswords.values["o"] == "user=ann%***,password=***,Pass=***,uid=1")
  }
}
