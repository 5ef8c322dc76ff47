import ClusterModel
import Foundation
import Testing

@testable import VolumeStorage

/// Needs root. A container has written to `app`, which has `conf/file`. `secret/file` lies beside it.
@Suite final class WritablePathsTests: Sendable {
  private let base = "/tmp/warren-writable-\(VolumeID.random())"

  init() async throws {
    try FileManager.default.createDirectory(atPath: base, withIntermediateDirectories: true)
    try await shell("mkdir -p app/conf secret; echo inside >app/conf/file; echo outside >secret/file")
    try await mounter().noteWritable("\(base)/app")
  }

  deinit { try? FileManager.default.removeItem(atPath: base) }

  @discardableResult private func shell(_ script: String) async throws -> String {
    try await Program.text("sh", ["-ec", "cd \(base); \(script)"], to: "run the test's script")
  }

  /// Makes a new mounter for each call, as after a restart of the daemon.
  private func mounter() -> VolumeMounter {
    VolumeMounter(
      directories: VolumeDirectories(root: "\(base)/volumes"), runDirectory: "\(base)/run-\(VolumeID.random())")
  }

  /// Runs the script in the runtime's place, with the mount's source in `$source`.
  private func mounting(_ path: String, _ script: String = "cat $source/file") async throws -> String {
    let source = "\(base)/\(path)"
    return try await mounter().withPinned([source]) {
      try await self.shell("source=\($0[source] ?? source); \(script)")
    }
  }

  @Test(arguments: ["app/out", "app/out/.", "app/conf/up/secret", "through", "current/out", "app/loop"])
  func aLinkThatLeadsOutOfAWritableDirectoryIsRefused(path: String) async throws {
    try await shell("ln -s ../secret app/out; ln -s ../.. app/conf/up; ln -s loop app/loop")
    try await shell("ln -s app/out through; ln -s app current")
    let error = await #expect(throws: WarrenError.self) { try await self.mounting(path) }
    #expect(error?.message.hasPrefix("cannot mount \(base)/\(path); ") == true)
  }

  @Test func aLinkIsFollowedUnlessItEscapesAWritableDirectory() async throws {
    try await shell("ln -s conf app/in; ln -s secret own; ln -s app current")
    #expect(try await mounting("current/in") == "inside\n")
    #expect(try await mounting("own") == "outside\n")
    #expect(try await mounting("app", "echo $source") == "\(base)/app\n")
  }

  @Test func aLinkSwappedInJustBeforeTheMountIsNotFollowed() async throws {
    let swap = "mv app/conf app/moved; ln -s ../secret app/conf; cat $source/file"
    #expect(try await mounting("app/conf", swap) == "inside\n")
    await #expect(throws: WarrenError.self, "a restart opens it again") { try await self.mounting("app/conf") }
  }

  @Test func aSymlinkMayNotEscapeANestedWritableDirectory() async throws {
    try await mounter().noteWritable("\(base)/app/conf")
    try await shell("mkdir app/other; ln -s ../other app/conf/link")
    await #expect(throws: WarrenError.self) { try await self.mounting("app/conf/link") }
  }

  @Test func aSymlinkThatWasMountedBeforeItsDirectoryBecameWritableCanStillBeMounted() async throws {
    try await shell("mkdir apps; ln -s ../secret apps/data")
    #expect(try await mounting("apps/data") == "outside\n")
    try await mounter().noteWritable("\(base)/apps")
    #expect(try await mounting("apps/data") == "outside\n")
    try await shell("ln -sfn ../app/conf apps/data")
    await #expect(throws: WarrenError.self) { try await self.mounting("apps/data") }
  }

  @Test func aSymlinkMayNotEscapeAWritableDirectoryEvenIfTheClusterDoesNotTrackThatDirectory() async throws {
    try await shell("ln -s /etc out")
    try await mounter().noteWritable("/tmp")
    await #expect(throws: WarrenError.self) { try await self.mounting("out", ":") }
  }

  @Test func aBindVolumeMayNotEscapeAWritableDirectoryThroughASymlink() async throws {
    func mounting(device: String) async throws -> String {
      var volume = ClusterVolume(id: "a", name: "data")
      volume.options = VolumeOptions(["type": "none", "o": "bind", "device": "\(base)/\(device)"])
      let spec = TaskSpec(container: ContainerSpec(image: "x"))
      let task = ClusterTask(id: "t", serviceID: "s", serviceName: "db", slot: 1, revision: 1, spec: spec)
      let binding = VolumeBinding(volume, at: "/data", pins: true)
      return try await mounter().withMounts([binding], of: task, image: { try await $1(nil) }, progress: { _ in }) {
        try await self.shell("cat \($0[0].source)/file")
      }
    }
    try await shell("ln -s ../secret app/out")
    #expect(try await mounting(device: "app/conf") == "inside\n")
    await #expect(throws: WarrenError.self) { try await mounting(device: "app/out") }
  }

  @Test(arguments: ["ln -s ../secret", "mkdir"])
  func aNonUTF8PathComponentPreventsDirectoryCreation(command: String) async throws {
    try await shell(#"name=$(printf '\377'); \#(command) "app/$name"; ln -s "$name" app/out"#)
    await #expect(throws: WarrenError.self) { try await self.mounter().makeDirectory("\(self.base)/app/out/new") }
    #expect(try await shell("find . -name new") == "")
  }

  @Test func aSymlinkWithAnOverlongResolvedPathPreventsDirectoryCreation() async throws {
    let deep = Array(repeating: String(repeating: "d", count: 250), count: 9).joined(separator: "/")
    try await shell("mkdir -p app/\(deep); ln -s \(deep) app/a; mkdir -p app/a/\(deep); ln -s \(deep) app/a/b")
    try await shell("ln -s \(base)/secret app/a/b/out")
    await #expect(throws: WarrenError.self) { try await self.mounter().makeDirectory("\(self.base)/app/a/b/out/new") }
    #expect(try await shell("rm -r app; ls secret") == "file\n")
  }

  @Test func anEscapingSymlinkPreventsDirectoryCreationAndCopying() async throws {
    try await shell("ln -s ../secret app/out")
    await #expect(throws: WarrenError.self) { try await self.mounter().makeDirectory("\(self.base)/app/out/new") }
    #expect(try await shell("ls secret") == "file\n")
    #expect(throws: WarrenError.self) {
      try OriginalData("a", name: "a", hostPath: "\(base)/app/out", in: mounter().directories)
    }
  }
}
