import ClusterModel
import Foundation
import Testing

@testable import VolumeStorage

/// Needs root. The volume has `in/file`, and `outside/file` lies beside it.
@Suite final class SubpathTests: Sendable {
  private let base = "/tmp/warren-subpath-\(VolumeID.random())"
  private var root: String { "\(base)/volumes/a/data" }

  init() async throws {
    try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true)
    try await shell("mkdir in \(base)/outside; echo inside >in/file; echo outside >\(base)/outside/file")
  }

  deinit { try? FileManager.default.removeItem(atPath: base) }

  @discardableResult private func shell(_ script: String) async throws -> String {
    try await Program.text("sh", ["-ec", "cd \(root); \(script)"], to: "run the test's script")
  }

  private func mounter() -> VolumeMounter {
    VolumeMounter(directories: VolumeDirectories(root: "\(base)/volumes"), runDirectory: "\(base)/run")
  }

  /// Runs the script in the runtime's place, with the mount's source in `$source`.
  @discardableResult
  private func mounting(_ subpath: String, creates: Bool = false, _ script: String = ":") async throws -> String {
    var mount = Mount(kind: .volume, source: "data", target: "/data")
    mount.subpath = subpath
    var spec = TaskSpec(container: ContainerSpec(image: "x"))
    spec.container.mounts = [mount]
    let task = ClusterTask(id: "t", serviceID: "s", serviceName: "db", slot: 1, revision: 1, spec: spec)
    var binding = VolumeBinding(ClusterVolume(id: "a", name: "data"), at: "/data", pins: true)
    binding.createsSubpath = creates
    return try await mounter().withMounts([binding], of: task, image: { try await $1(nil) }, progress: { _ in }) {
      try await self.shell("source=\($0[0].source); \(script)")
    }
  }

  private func waitUntilNothingIsMounted() async throws {
    for _ in 0..<1000 where !VolumeDirectories.names(in: "\(base)/run").isEmpty {
      try await Task.sleep(for: .milliseconds(10))
    }
    #expect(VolumeDirectories.names(in: "\(base)/run") == [])
    #expect(try await shell("grep -c \(base) /proc/self/mountinfo || true") == "0\n")
  }

  @Test(arguments: ["in", "./in/", "relative", "absolute", "around", "in/up/in"])
  func subpathLinksThatStayInsideTheVolumeAreFollowed(subpath: String) async throws {
    try await shell("ln -s in relative; ln -s $PWD/in absolute; ln -s ../data/in around; ln -s .. in/up")
    #expect(try await mounting(subpath, "cat $source/file") == "inside\n")
    #expect(try await mounting("\(subpath)/file", "cat $source; stat -c %a \(base)/run") == "inside\n700\n")
    try await waitUntilNothingIsMounted()
    #expect(try await shell("cat in/file") == "inside\n")
  }

  @Test(
    arguments: ["absolute", "relative/file", "absolute/new/deeper", "absolute/\u{301}", "dangling", "loop"],
    [false, true])
  func subpathLinksThatLeadOutOfTheVolumeAreRefused(subpath: String, creates: Bool) async throws {
    try await shell("ln -s \(base)/outside absolute; ln -s ../../../outside relative; ln -s loop loop")
    try await shell("ln -s \(base)/outside/new dangling")
    let error = await #expect(throws: WarrenError.self) { try await self.mounting(subpath, creates: creates) }
    #expect(error?.message.contains("leads out of it") == true)
    #expect(try await shell("ls \(base)/outside") == "file\n")
    try await waitUntilNothingIsMounted()
  }

  @Test(arguments: ["in/file/", "in/file/.", "in/file/..", "missing/../in"])
  func aSubpathLinkThroughAFileOrAMissingDirectoryIsRefused(target: String) async throws {
    try await shell("ln -s \(target) link")
    await #expect(throws: WarrenError.self) { try await self.mounting("link") }
  }

  @Test func aSubpathLinkToANameThatIsNotUTF8IsFollowed() async throws {
    try await shell(#"name=$(printf 'n\377'); mv in "$name"; ln -s "$name" link"#)
    #expect(try await mounting("link", "cat $source/file") == "inside\n")
  }

  @Test func aLinkSwappedInJustBeforeTheMountIsNotFollowed() async throws {
    #expect(try await mounting("in", "mv in moved; ln -s \(base)/outside in; cat $source/file") == "inside\n")
    await #expect(throws: WarrenError.self, "a restart opens it again") { try await self.mounting("in") }
  }

  @Test(arguments: ["in", "in/file"])
  func aSubpathThatBecomesALinkBeforeItIsOpenedIsRefused(path: String) async throws {
    let subpath = Subpath(path: path, root: root, volume: "data")
    let names = try subpath.resolve(path.split(separator: "/").map { Array($0.utf8) })
    try await shell("mv in moved; ln -s \(base)/outside in")
    #expect(throws: WarrenError.self) { try subpath.open(names) }
  }

  @Test func replacingAnOpenedSubpathWithASymlinkDoesNotRedirectTheMount() async throws {
    let subpath = Subpath(path: "in", root: root, volume: "data")
    let descriptor = try subpath.open([Array("in".utf8)])
    defer { close(descriptor) }
    try await shell("mv in moved; ln -s \(base)/outside in")
    try subpath.mount(descriptor, on: "\(base)/run/point")
    defer { umount2("\(base)/run/point", Int32(MNT_DETACH)) }
    #expect(try await shell("cat \(base)/run/point/file") == "inside\n")
  }

  @Test func aMissingSubpathIsCreatedOnlyOnRequest() async throws {
    try await shell("ln -s in link")
    await #expect(throws: WarrenError.self) { try await self.mounting("link/a/b") }
    try await mounting("link/a/b", creates: true, "touch $source/new")
    #expect(try await shell("stat -c %a in/a in/a/b; ls in/a/b") == "755\n755\nnew\n")
    #expect(try await mounting("in/file", creates: true, "cat $source") == "inside\n")
  }

  @Test func theNextDaemonRemovesMountsLeftByACrash() async throws {
    try Subpath(path: "in", root: root, volume: "data").mount(on: "\(base)/run/a.directory", creates: false)
    try Subpath(path: "in/file", root: root, volume: "data").mount(on: "\(base)/run/a.file", creates: false)
    _ = mounter()
    try await waitUntilNothingIsMounted()
    #expect(try await shell("cat in/file") == "inside\n")
  }
}
