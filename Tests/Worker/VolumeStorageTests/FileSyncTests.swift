import ClusterModel
import Foundation
import Testing

@testable import VolumeStorage

@Suite final class FileSyncTests {
  private let root = FileManager.default.temporaryDirectory.appending(path: "warren-sync-\(UUID())").path
  private var data: String { "\(root)/v/data" }

  init() throws { try FileManager.default.createDirectory(atPath: data, withIntermediateDirectories: true) }
  deinit { try? FileManager.default.removeItem(atPath: root) }

  @discardableResult
  private func send(
    _ files: [String: String], _ rule: FileSync.Rule = .merge, mode: UInt32 = 0o644,
    edit: (inout FileSync) -> Void = { _ in }
  ) async throws -> FileSyncReport {
    var sync = FileSync()
    sync.dataID = "v"
    sync.rules = ["": rule]
    sync.displaced = VolumeCopy(dataID: "saved", name: "v-replaced")
    for (path, text) in files {
      let digest = SyncedVolume.digest(of: Data(text.utf8))
      for directory in path.treePaths.dropFirst().dropLast() {
        sync.files[directory] = SyncedFile(.directory, mode: 0o755)
      }
      sync.files[path] = SyncedFile(.file, size: Int64(text.utf8.count), digest: digest, mode: mode)
      sync.contents.append(path)
    }
    let bytes = sync.contents.flatMap { Array((files[$0] ?? "").utf8) }
    edit(&sync)
    return try await VolumeDirectories(root: root).syncFiles(sync) { try await $0(bytes) }
  }

  private func text(_ path: String) -> String? { try? String(contentsOfFile: path, encoding: .utf8) }
  private func write(_ text: String, _ path: String) throws { try Data(text.utf8).write(to: URL(filePath: path)) }
  private func status(_ path: String) throws -> stat {
    try #require(try ConfinedDirectory(root: data).status(of: path))
  }

  @Test func `A sync replaces a file atomically and keeps its owner and mode`() async throws {
    try await send(["d/a": "one", "empty": ""])
    #expect(chown("\(data)/d/a", 70, 71) == 0 && chmod("\(data)/d/a", 0o640) == 0 && chown("\(data)/d", 72, 72) == 0)
    let reader = try FileHandle(forReadingFrom: URL(filePath: "\(data)/d/a"))
    #expect(try await send(["d/a": "two", "d/b": "new", "empty": ""]).written == ["d/a", "d/b"])
    #expect(try reader.readToEnd() == Data("one".utf8) && text("\(data)/d/a") == "two")
    #expect(try [status("d/a").st_uid, status("d/a").st_gid, status("d/b").st_uid] == [70, 71, 72])
    #expect(try status("d/a").st_mode & 0o777 == 0o640)
    try await send(["d/a": "two"], mode: 0o755)
    #expect(try status("d/a").st_mode & 0o777 == 0o751 && text("\(data)/d/b") == "new")
  }

  @Test func `A sync backs up files that were changed on the cluster before it overwrites them`() async throws {
    try await send(["d/a": "one", "b": "one", "c": "one"])
    for name in ["d/a", "b", "d/own"] { try write("own", "\(data)/\(name)") }
    #expect(try await send(["d/a": "two"]).conflicts == ["d/a"] && text("\(data)/d/a") == "own")
    #expect(try await send(["d/a": "two"], .overwrite).displaced == ["b", "d/a"])
    #expect(["d/a", "b", "c", "d/own"].map { text("\(data)/\($0)") } == ["two", nil, nil, "own"])
    #expect(["d/a", "b", "c"].map { text("\(root)/saved/data/\($0)") } == ["own", "own", nil])
  }

  @Test func `A sync can turn a file into a directory and back, unless the cluster added files to it`() async throws {
    try await send(["thing": "one"])
    #expect(try await send(["thing/a": "two"]).conflicts == [] && text("\(data)/thing/a") == "two")
    try write("own", "\(data)/thing/own")
    #expect(try await send(["thing": "three"]).conflicts == ["thing"] && text("\(data)/thing/a") == "two")
    #expect(unlink("\(data)/thing/own") == 0)
    #expect(try await send(["thing": "three"]).conflicts == [] && text("\(data)/thing") == "three")
  }

  @Test func `A file sync writes nothing through a link`() async throws {
    try await send(["d/a": "one", "f": "one"])
    try FileManager.default.moveItem(atPath: "\(data)/d", toPath: "\(root)/outside")
    #expect(symlink("\(root)/outside", "\(data)/d") == 0)
    #expect(unlink("\(data)/f") == 0 && symlink("\(root)/outside/a", "\(data)/f") == 0)
    #expect(try await send(["d/a": "two", "f": "two"]).conflicts == ["d", "f"])
    await #expect(throws: WarrenError.self) { try await self.send(["d/a": "two"]) { $0.rules = ["d/a": .overwrite] } }
    try await send(["d/a": "two", "f": "two"], .overwrite)
    #expect(["\(data)/d/a", "\(data)/f", "\(root)/outside/a"].map(text) == ["two", "two", "one"])
  }

  @Test func `A sync replaces a database directory only as a whole, and only while it is not in use`() async throws {
    try await send(["PG_VERSION": "16", "base/1": "one"])
    try write("own", "\(data)/base/2")
    let new = ["PG_VERSION": "16", "base/1": "two"]
    #expect(try await send(new).conflicts == ["."])
    await #expect(throws: WarrenError.self) { try await self.send(new, .overwrite) }
    try await send(new, .overwrite) { $0.isExclusive = true }
    #expect(["base/1", "base/2"].map { text("\(data)/\($0)") } == ["two", nil])
    #expect(["PG_VERSION", "base/1", "base/2"].map { text("\(root)/saved/data/\($0)") } == ["16", "one", "own"])
  }

  @Test func `A sync writes nothing in a dry run or if a file's digest or size is wrong`() async throws {
    #expect(try await send(["a": "one"]) { $0.isDryRun = true }.written == ["a"])
    await #expect(throws: WarrenError.self) { try await self.send(["a": "one"]) { $0.files["a"]?.digest = "other" } }
    await #expect(throws: WarrenError.self) { try await self.send(["a": "one"]) { $0.files["a"]?.size = 2 } }
    #expect(try FileManager.default.subpathsOfDirectory(atPath: "\(root)/v") == ["data"])
  }

  @Test(arguments: ["../a", "/a", "d/../../a", "../\u{301}a"])
  func `A path outside the volume is refused`(path: String) async throws {
    let error = await #expect(throws: WarrenError.self) { try await self.send([path: "x"]) }
    #expect(error?.code == .invalidArgument)
  }
}
