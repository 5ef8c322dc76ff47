import ClusterModel
import Foundation
import Testing

@testable import ClientCommands
@testable import Manifests

@Suite struct LocalPathsTests {
  /// Services `a`, `b`… with one mount each, in a project that has `conf/site` and `large/file`.
  private func resolve(
    _ mounts: String..., localNode: String? = nil, after earlier: LegacyPathPlacement? = nil, filled: Set<String> = []
  ) async throws -> LegacyPathPlacement {
    try await LocalProgram.withTemporaryDirectory { directory in
      for name in ["conf", "large"] { try FileManager.default.createDirectory(atPath: "\(directory)/\(name)", withIntermediateDirectories: true) }
      try Data("text".utf8).write(to: URL(filePath: "\(directory)/conf/site"))
      try Data(count: LocalTree.mostBytes + 1).write(to: URL(filePath: "\(directory)/large/file"))
      let services = zip(["a", "b"], mounts).map { "\($0): {image: x, volumes: ['\($1)']}" }.joined(separator: ", ")
      let deployed = Dictionary(uniqueKeysWithValues: earlier?.set.services.map { ($0.spec.name, $0.spec) } ?? [])
      let set = try Documents().stack("services: {\(services)}", directory: directory)
      return try LegacyPathPlacement(LocalPaths(set), localNode: localNode, deployed: deployed, filledVolumes: filled)
    }
  }

  private func tasks(_ paths: LegacyPathPlacement) -> [TaskSpec] { paths.set.services.map(\.spec.task) }

  @Test func `A read-only path travels, the same from every checkout`() async throws {
    let paths = try await resolve("./conf:/etc/x:ro", "./conf/site:/site:ro", localNode: "n1")
    #expect(paths.set.secrets.map(\.data) == [Array("text".utf8)] && tasks(paths).allSatisfy(\.placement.constraints.isEmpty))
    #expect(tasks(paths).map { $0.container.configs.map(\.target) } == [["/etc/x/site"], ["/site"]])
    #expect(tasks(try await resolve("./conf:/etc/x:ro", "./conf/site:/site:ro")) == tasks(paths))
  }

  @Test func `A written path is this node's, also for a reader and from another machine`() async throws {
    let paths = try await resolve("./conf:/a", "./conf/site:/b:ro", localNode: "n1")
    #expect(tasks(paths).allSatisfy { $0.placement.constraints == ["node.id==n1"] && $0.container.mounts.map(\.kind) == [.bind] })
    for node in [nil, "n2"] { #expect(tasks(try await resolve("./conf:/a", "./conf/site:/b:ro", localNode: node, after: paths)) == tasks(paths)) }
  }

  @Test func `From another machine it is a volume, which is filled once and stays one`() async throws {
    let paths = try await resolve("./conf:/a", "./conf/site:/b:ro")
    let name = try #require(paths.seeds.first).volume
    #expect(tasks(paths).flatMap(\.container.mounts).map { "\($0.source)/\($0.subpath)" } == ["\(name)/", "\(name)/site"])
    let again = try await resolve("./conf:/a", "./conf/site:/b:ro", localNode: "n1", filled: [name])
    #expect(tasks(again) == tasks(paths) && again.seeds.isEmpty)
    #expect(try await resolve("./missing:/a").seeds.isEmpty)
  }

  @Test func `A large directory is refused until it has been imported`() async throws {
    let error = await #expect(throws: DocumentError.self) { try await resolve("./large:/a:ro") }
    let name = try #require(error?.message.firstMatch(of: /warren volume import (\S+) -/)).1
    #expect(tasks(try await resolve("./large:/a:ro", filled: [String(name)]))[0].container.mounts.map(\.source) == [String(name)])
  }
}
