import ClusterModel
import Foundation
import Testing
import WarrenAPI
import WarrenProto

@testable import ClientCommands
@testable import ClientKit
@testable import Deploying
@testable import ManifestTestKit
@testable import Manifests

@Suite final class LocalCopyTests {
  private let base = FileManager.default.temporaryDirectory.appending(path: "warren-copy-\(UUID())").path
  private var project: String { "\(base)/it's mine" }

  init() throws {
    for name in ["main", "env", "src/mod[1]/own"] { try write(name) }
    try write("mod[1]/large", bytes: LocalTree.mostBytes + 1)
  }

  deinit { try? FileManager.default.removeItem(atPath: base) }

  private func write(_ name: String, bytes: Int = 1) throws {
    let file = URL(filePath: "\(project)/\(name)")
    try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
    try Data(count: bytes).write(to: file)
  }

  /// Builds the plan that the managers answer with if the project's directory is the volume `top`. Each inner list
  /// holds one service's mounts.
  private func plan(_ services: [[String]], hasData: Bool = true, useLocal: [String] = []) throws -> ApplyPlan {
    let text = services.enumerated().map { "s\($0): {image: x, volumes: \($1)}" }.joined(separator: ", ")
    let set = try Documents().stack("services: {\(text)}", directory: project)
    let request = try DeployRequest(documents: set, useLocal: useLocal.map { project + $0 })
      .wire(set, paths: set.relativePaths, localNode: nil)
    var preview = Warren_V1_ApplyServicesResponse()
    var specs = set.services.map(\.spec)
    for path in set.relativePaths {
      var mount = Mount(kind: .volume, source: "top", target: path.mount.target, readOnly: path.mount.readOnly)
      mount.subpath = String(path.mount.source.dropFirst(project.count + 1))
      let mounts = specs[path.service].task.container.mounts
      specs[path.service].task.container.mounts = mounts.map { $0 == path.mount ? mount : $0 }
      var resolved = Warren_V1_ResolvedPath()
      resolved.serviceName = path.serviceName
      resolved.target = mount.target
      resolved.subpath = mount.subpath
      resolved.volume.name = "top"
      resolved.volume.hasData_p = hasData
      preview.resolvedPaths.append(resolved)
    }
    preview.services = specs.map { spec in .with { $0.spec = spec.wire } }
    return try ApplyPlan(request, paths: set.relativePaths, preview: preview)
  }

  private func copy(_ services: [String]..., hasData: Bool = true, useLocal: [String] = []) throws -> LocalCopy {
    try #require(LocalCopy.all(in: try plan(services, hasData: hasData, useLocal: useLocal)).first)
  }

  private func refusal(_ copy: LocalCopy) -> String {
    do { _ = try LocalSnapshot(copy) } catch { return "\(error)" }
    return ""
  }

  /// The members of the archive that a command's tar writes.
  private func members(of command: String) async throws -> [String] {
    let tar = try #require(command.firstMatch(of: /(tar -C .*) \| warren volume import top -/)).1
    try await LocalProgram.run("sh", ["-c", "\(tar) | tar -t >\(base)/list"], to: "list the archive")
    return try String(contentsOfFile: "\(base)/list", encoding: .utf8).split(separator: "\n").map(String.init).sorted()
  }

  @Test func `Local files that other mounts hide are neither counted nor sent`() async throws {
    let copy = try copy([".:/code", "/code/mod[1]", "/dev/null:/code/env"])
    let sync = try LocalSnapshot(copy).sync
    #expect(sync.files.keys.sorted() == ["main", "mod[1]", "src", "src/mod[1]", "src/mod[1]/own"])
    #expect(sync.rules == ["": .merge, "mod[1]": .skip, "env": .skip])
    try copy.checkFirstCopy()
    let members = try await members(of: copy.importCommand)
    #expect(members == ["./", "./main", "./mod[1]/", "./src/", "./src/mod[1]/", "./src/mod[1]/own"])
  }

  @Test func `Copying a local subdirectory skips the files that another mount hides`() async throws {
    let copy = try copy(["./src:/code", "/code/mod[1]"])
    #expect(try LocalSnapshot(copy).sync.files.keys.sorted() == ["src", "src/mod[1]"])
    try copy.checkFirstCopy()
    let members = try await members(of: copy.importCommand)
    #expect(members == ["src/./", "src/./mod[1]/"])
  }

  @Test func `A local file hidden by a mount is still copied if its parent directory is mounted read-only`() throws {
    let copy = try copy([".:/code:ro", "/code/mod[1]", "/dev/null:/code/env"])
    #expect(try LocalSnapshot(copy).sync.files["env"]?.kind == .file)
  }

  @Test func `A local path is treated as hidden only if it is hidden in every mount that includes it`() throws {
    let hiding = [".:/code", "/code/src"]
    #expect(try copy(hiding, [".:/app", "/app/src"], ["./main:/main"]).hidden.all == ["/src"])
    #expect(try copy(hiding, [".:/app", "/app/src/a"]).hidden.all == ["/src/a"])
    for other in [".:/app", "./src:/app", "./src/a:/app"] { #expect(try copy(hiding, [other]).hidden.all.isEmpty) }
    #expect(try copy([".:/code", "./src:/code/src"]).hidden.all.isEmpty)
  }

  @Test func `The error for an oversized local directory gives the size limit and an import command`() async throws {
    let text = refusal(try copy([".:/code", "/code/src"]))
    #expect(text.contains("(over \(ByteCount.text(16 << 20)))") && text.contains("all that they wrote to the trash"))
    #expect(text.hasSuffix("import top - --replace"))
    #expect(try await members(of: text) == ["./", "./env", "./main", "./mod[1]/", "./mod[1]/large", "./src/"])
    let new = try copy([".:/code"], hasData: false)
    let error = #expect(throws: DocumentError.self) { try new.checkFirstCopy() }
    #expect(error?.message.hasSuffix("import top -") == true)
  }

  @Test func `Too many local files and an unreadable path get different errors`() throws {
    for index in 0..<LocalTree.mostItems { try write("src/\(index)", bytes: 0) }
    #expect(refusal(try copy(["./src:/code"])).contains("(over 2000 files)"))
    // Root can read a file of any mode, but not a link to itself.
    #expect(symlink("loop", "\(project)/loop") == 0)
    let problem = try #require(LocalTree("\(project)/loop").problem)
    #expect(try copy([".:/code"]).explain(problem).hasPrefix("\(project)/loop cannot be read; make it readable"))
  }

  @Test func `A failure to send local files fails the deploy only with --use-local`() throws {
    let cause = WarrenError(.unavailable, "the node is down")
    let warning = try copy([".:/code"]).warning(for: cause, isDryRun: false)
    #expect(warning == ".: local changes were not sent to volume top; the node is down")
    let forced = try copy([".:/code", "./src:/src"], useLocal: ["/src"])
    let error = #expect(throws: WarrenError.self) { try forced.warning(for: cause, isDryRun: false) }
    #expect(error?.code == .unavailable && error?.message.hasSuffix("the node is down") == true)
    try forced.requireForcedParts(outside: ["main"])
    #expect(throws: WarrenError.self) { try forced.requireForcedParts(outside: ["."]) }
  }

  @Test func `The warning about a sync conflict says that only some changes were not sent`() throws {
    var answer = Warren_V1_SyncFilesResponse()
    answer.report.written = ["main"]
    answer.report.conflicts = ["env"]
    let messages = SyncMessages(answer, for: try copy([".:/code"]), files: [:], isDryRun: false)
    #expect(messages.warnings.first?.hasPrefix(".: some local changes were not sent") == true)
  }
}
